using Broker.Model;

namespace Broker.Metadata;

// Leadership is transferred to the preferred replica, or to another one in a better leader rack, when
//   - that broker has been up, as one process, for the delay;
//   - this broker has led the partition in one term for as long, which limits the transfers to a failing broker;
//   - its replica is in sync. The Raft group checks its disk space and lag during the transfer.
// After a rejected transfer the next candidate is tried, so that a faulty first rack does not block the second.

/// <summary>
/// Which of the leaderships that a broker has are due to go back to preferred replicas. Not shared between threads: its
/// owner is whoever carries them out. Times are readings of one monotonic clock.
/// </summary>
internal sealed class PreferredLeaders(BrokerId self, TimeSpan patience)
{
    private SortedDictionary<BrokerId, (ProcessIncarnation Process, TimeSpan Since)> _up = [];
    private SortedDictionary<PartitionId, (Term Term, TimeSpan Since, int Attempts)> _led = [];

    /// <summary>Whether any partition is <see cref="Misplaced"/>.</summary>
    public bool HasAny => _led.Count > 0;

    /// <summary>The partitions that are led here but belong elsewhere, as of the last decision.</summary>
    public IEnumerable<PartitionId> Misplaced => _led.Keys;

    /// <summary>
    /// At most so many, in turn for each broker that gets some. What is named here is not named again for another
    /// patience: if it was not taken, there is a reason.
    /// </summary>
    /// <param name="led">The current reports of at least the partitions that may belong elsewhere.</param>
    public IReadOnlyList<Handover> Decide(
        ClusterImage image, IEnumerable<LeadershipReport> led, TimeSpan now, int most)
    {
        FollowBrokers(image, now);
        var due = new SortedDictionary<BrokerId, List<Handover>>();
        SortedDictionary<PartitionId, (Term Term, TimeSpan Since, int Attempts)> elsewhere = [];
        foreach (LeadershipReport report in led)
        {
            var id = new PartitionId(report.Topic, report.Partition);
            if (Candidates(image, id) is not [_, ..] candidates)
                continue;

            if (!_led.TryGetValue(id, out var state) || state.Term != report.Term)
                state = (report.Term, now, 0);
            elsewhere.Add(id, state);
            BrokerId[] ready = Array.FindAll(candidates, each => IsUp(each, now) && report.InSync.Contains(each));
            if (now - state.Since < patience || ready.Length == 0)
                continue;

            BrokerId next = ready[state.Attempts % ready.Length];
            ListFor(due, next).Add(new Handover(id, next));
        }

        _led = elsewhere;
        return Take(due, now, most);
    }

    /// <summary>Whether a transfer of the last decision still applies to the partition's current report.</summary>
    public bool IsDue(Handover transfer, LeadershipReport? current) =>
        current is not null && current.Term == _led[transfer.Partition].Term && current.InSync.Contains(transfer.To);

    /// <summary>Makes transfers of the last decision due again, because they were not attempted.</summary>
    public void Retry(IEnumerable<Handover> skipped)
    {
        foreach (Handover transfer in skipped)
        {
            (Term term, TimeSpan since, int attempts) = _led[transfer.Partition];
            _led[transfer.Partition] = (term, since - patience, attempts - 1);
        }
    }

    private static List<Handover> ListFor(SortedDictionary<BrokerId, List<Handover>> lists, BrokerId broker)
    {
        if (!lists.TryGetValue(broker, out List<Handover>? list))
            lists.Add(broker, list = []);
        return list;
    }

    private void FollowBrokers(ClusterImage image, TimeSpan now)
    {
        SortedDictionary<BrokerId, (ProcessIncarnation Process, TimeSpan Since)> up = [];
        foreach (BrokerRegistration broker in image.Brokers.Values.Where(broker => broker.IsAlive))
        {
            bool same = _up.TryGetValue(broker.Id, out var before) && before.Process == broker.Process;
            up.Add(broker.Id, (broker.Process, same ? before.Since : now));
        }

        _up = up;
    }

    private bool IsUp(BrokerId broker, TimeSpan now) =>
        _up.TryGetValue(broker, out var found) && now - found.Since >= patience;

    /// <summary>The replicas that should lead rather than this one, the best first.</summary>
    private BrokerId[] Candidates(ClusterImage image, PartitionId id)
    {
        var racks = LeaderRacks.Of(image, id.Topic);
        if (image.FindPartition(id) is not { } partition)
            return [];
        BrokerId preferred = image.PreferredLeader(partition, racks);
        if (preferred == self)
            return [];

        // The leaderships of a broker in maintenance have been spread, and must not gather on the second replicas.
        bool isSpread = image.IsInMaintenance(partition.Replicas.MinBy(racks.RankOf));
        return
        [
            .. partition.Replicas.OrderBy(racks.RankOf).Where(each => (each == preferred && !isSpread)
                || (image.MayLead(each) && racks.RankOf(each) < racks.RankOf(self))),
        ];
    }

    private List<Handover> Take(SortedDictionary<BrokerId, List<Handover>> due, TimeSpan now, int most)
    {
        List<Handover> taken = [];
        for (int round = 0; taken.Count < most && due.Values.Any(list => list.Count > round); round++)
            taken.AddRange(due.Values.Where(list => list.Count > round).Select(list => list[round]));
        if (taken.Count > most)
            taken.RemoveRange(most, taken.Count - most);

        foreach (Handover handover in taken)
        {
            (Term term, _, int attempts) = _led[handover.Partition];
            _led[handover.Partition] = (term, now, attempts + 1);
        }

        return taken;
    }
}
