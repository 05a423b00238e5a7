using System.Runtime.CompilerServices;
using Broker.Server.Queues.State;
using Broker.Server.Security;

namespace Broker.Server.Queues.Services;

/// <summary>A member that has renewed its oldest lock in one partition for a long time.</summary>
internal sealed record RenewingMember(string Group, string Member, string ClientId, string Host, int Jobs, long HeldMs);

/// <summary>
/// Times the oldest lock of each member that renews its locks, which is the only way to keep a timed one. The time
/// starts at a renewal, and restarts when that lock ends, so a large batch of slow jobs is no stall. Thread-safe.
/// </summary>
internal sealed class RenewalWatch(ShareReplicas replicas)
{
    private const int SweepMs = 15_000;

    // Each value is guarded by the lock of its share-partition.
    private readonly ConditionalWeakTable<SharePartition, Members> _partitions = [];

    /// <summary>Call it before a renewal. Past the consumer timeout, it releases the locks and returns why.</summary>
    public string? OnRenewal(SharePartition share, string member, in CallContext call)
    {
        using (share.Enter(out DeliveryMachine? machine))
        {
            if (machine is null || machine.Locks.HeldBy(member) == 0)
                return null;

            Members members = _partitions.GetOrCreateValue(share);
            if (!members.Watches.TryGetValue(member, out Watch? watch) || !watch.Advance(machine.Locks, share.Uptime))
                members.Watches[member] = watch = new(member, call.ClientId, call.Address, machine, share.Uptime);
            if (share.Uptime - members.SweptAt >= SweepMs)
                members.Sweep(machine.Locks, share.Uptime);

            long timeoutMs = (long)(machine.Config.ConsumerTimeout?.TotalMilliseconds ?? 0);
            if (timeoutMs == 0 || share.Uptime - watch.Since < timeoutMs)
                return null;
            share.Acknowledge(member, watch.Releases(machine.Locks));
            return $"The consumer did not finish its oldest job within {timeoutMs} ms, so its jobs were released. "
                + "Raise share.consumer.timeout.ms if jobs take that long.";
        }
    }

    /// <param name="group">Null for all groups.</param>
    /// <param name="releases">Also releases the jobs that it counts, as failed deliveries.</param>
    public List<RenewingMember> Find(string? group, long heldMs, bool releases)
    {
        List<RenewingMember> found = [];
        foreach (SharePartition share in replicas.Led().Where(each => (group ?? each.Group) == each.Group))
        {
            if (!_partitions.TryGetValue(share, out Members? members))
                continue;
            using (share.Enter(out DeliveryMachine? machine))
            {
                if (machine is null)
                    continue;
                members.Sweep(machine.Locks, share.Uptime);
                foreach ((string member, Watch watch) in members.Watches)
                {
                    if (share.Uptime - watch.Since is var held && held < heldMs)
                        continue;
                    List<Acknowledgement> locks = watch.Releases(machine.Locks);
                    int jobs = (int)locks.Sum(each => each.Last - each.First + 1);
                    found.Add(new(share.Group, member, watch.ClientId, watch.Host, jobs, held));
                    if (releases)
                        share.Acknowledge(member, locks);
                }
            }

            if (releases)
                _ = share.Flush();
        }

        return found;
    }

    private sealed class Members
    {
        public Dictionary<string, Watch> Watches { get; } = [];

        public long SweptAt { get; private set; }

        public void Sweep(LockTable locks, long uptime)
        {
            SweptAt = uptime;
            foreach ((string member, Watch watch) in Watches)
            {
                if (!watch.Advance(locks, uptime))
                    Watches.Remove(member);
            }
        }
    }

    /// <summary>The locks that a member had at one renewal. Later ones wait for the next watch.</summary>
    private sealed class Watch
    {
        private readonly Queue<OffsetRun<RecordLock>> _runs = [];
        private long _oldest;

        public Watch(string member, string clientId, string host, DeliveryMachine machine, long uptime)
        {
            (ClientId, Host) = (clientId, host);
            foreach (OffsetRun<RecordLock> run in machine.Locks.Runs)
            {
                if (run.Value.Member == member)
                    _runs.Enqueue(run);
            }

            (_oldest, Since) = (_runs.Peek().First, uptime);
        }

        public string ClientId { get; }

        public string Host { get; }

        /// <summary>The share-partition's uptime from which the first of the locks has been the oldest.</summary>
        public long Since { get; private set; }

        /// <summary>Skips the locks that have ended. False if none is left.</summary>
        public bool Advance(LockTable locks, long uptime)
        {
            for (; _runs.TryPeek(out OffsetRun<RecordLock> watched); _runs.Dequeue())
            {
                if (StillHeld(locks, watched).FirstOrDefault() is not { Length: > 0 } run)
                    continue;
                if (run.First != _oldest)
                    (_oldest, Since) = (run.First, uptime);
                return true;
            }

            return false;
        }

        public List<Acknowledgement> Releases(LockTable locks) =>
            [.. _runs.SelectMany(watched => StillHeld(locks, watched))
                .Select(run => new Acknowledgement(run.First, run.End - 1, AcknowledgeType.Release))];

        private static IEnumerable<OffsetRun<RecordLock>> StillHeld(LockTable locks, OffsetRun<RecordLock> watched)
        {
            foreach (OffsetRun<RecordLock> run in locks.Runs.Within(watched.First, watched.End))
            {
                if (run.Value.Member == watched.Value.Member && run.Value.Deliveries == watched.Value.Deliveries)
                    yield return run;
            }
        }
    }
}
