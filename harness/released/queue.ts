/** # Released signatures of the queue's functions, which now take a system loader */
import type { CampaignSubject } from '../queue/messages.ts';
import type { RedisLink } from '../queue/redisLink.ts';
import { serveCampaigns as serve, type WorkerOptions } from '../queue/serveCampaigns.ts';
import { matchSubject } from '../queue/subject.ts';
import { systemLoader } from '../registry/load.ts';

export const serveCampaigns = (
  link: RedisLink,
  options: WorkerOptions,
  signal: AbortSignal,
): Promise<void> => serve(link, systemLoader, options, signal);

export const matchFor = (
  subject: CampaignSubject,
  worker: Parameters<typeof matchSubject>[1],
): ReturnType<typeof matchSubject> => matchSubject(subject, worker, systemLoader);
