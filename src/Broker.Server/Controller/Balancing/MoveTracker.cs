using Broker.Metadata;
using Broker.Model;
using Broker.Model.Balancing;

namespace Broker.Server.Controller.Balancing;

/// <summary>
/// Follows all running reassignments on the metadata leader, with their reasons and progress. One caller at a time.
/// </summary>
internal sealed class MoveTracker(LoadSurvey survey)
{
    private const int MaxRecent = 100;

    private readonly Queue<MoveReport> _recent = new();
    private SortedDictionary<PartitionId, Entry> _running = [];
    private ClusterImage _seen = ClusterImage.Empty;
    private long _copied;

    /// <summary>When bytes last arrived or a reassignment last finished; also the last time that none ran.</summary>
    public TimeSpan ProgressAt { get; private set; }

    public int Count => _running.Count;

    public IEnumerable<MoveReport> Running => _running.Values.Select(entry => entry.Move);

    public IEnumerable<MoveReport> Recent => _recent.Reverse();

    public static string NameOf(MoveReason reason) => reason.ToString().ToLowerInvariant();

    public static MoveReport ReportOf(PlannedMove move) => new(
        move.Partition.Topic, move.Partition.Partition, [.. move.From], [.. move.To], move.Bytes, NameOf(move.Reason),
        move.Explanation);

    /// <summary>A blocked move copies nothing, and must not hold up the others.</summary>
    public int CountCopying(ClusterImage image) => Copying(image).Count();

    /// <summary>Whether a move that the balancer started is running and not blocked.</summary>
    public bool IsCopyingOwn(ClusterImage image) => Copying(image).Any(entry => entry.IsOwn);

    /// <summary>The targets that revert the balancer's own moves whose destination has run out of disk space.</summary>
    public IEnumerable<PartitionTarget> Doomed(ClusterImage image) =>
        from running in _running
        where running.Value.IsOwn && running.Value.Adding.Any(each => survey.Disks.GetValueOrDefault(each)?.Room == 0)
        let partition = image.FindPartition(running.Key)
        where partition?.Reassignment is not null && partition.Target.SequenceEqual(running.Value.Move.To)
        select new PartitionTarget(running.Key.Topic, running.Key.Index, partition!.Original);

    /// <summary>Call once the move is committed.</summary>
    public void Started(PartitionId id, PlannedMove move)
    {
        if (move.Adding.Any())
            _running[id] = new Entry(ReportOf(move), IsOwn: true);
        else
            Remember(ReportOf(move));
        _seen = ClusterImage.Empty;
    }

    public void Update(ClusterImage image, TimeSpan now)
    {
        if (_running.Count == 0)
            ProgressAt = now;
        if (!ReferenceEquals(image, _seen))
            Follow(_seen = image, now);

        long copied = _running.Sum(running => running.Value.Adding.Sum(
            broker => survey.Disks.GetValueOrDefault(broker)?.Replicas.GetValueOrDefault(running.Key) ?? 0));
        if (copied != _copied)
            (_copied, ProgressAt) = (copied, now);
    }

    private static (string Reason, string Explanation) Guess(ClusterImage image, PartitionImage partition)
    {
        foreach (BrokerId broker in partition.Original.Except(partition.Target))
        {
            if (image.IsDraining(broker))
                return ("drain", $"Broker {broker} is being drained.");
            if (!image.IsAlive(broker))
                return ("rebuild", $"Broker {broker} is down.");
        }

        return partition.IsPinned
            ? ("manual", "An operator requested it.")
            : ("planned", "A command or an earlier metadata leader planned it.");
    }

    private IEnumerable<Entry> Copying(ClusterImage image) =>
        _running.Where(each => !MoveOutlook.IsBlocked(image, each.Key, survey.Disks)).Select(each => each.Value);

    private void Follow(ClusterImage image, TimeSpan now)
    {
        SortedDictionary<PartitionId, Entry> running = [];
        foreach (TopicImage topic in image.Totals.Reassignments == 0 ? [] : image.Topics.Values)
        {
            for (int i = 0; i < topic.Partitions.Count; i++)
            {
                if (topic.Partitions[i].Reassignment is not null)
                    running[new PartitionId(topic.Id, i)] = EntryOf(image, topic, i);
            }
        }

        foreach ((PartitionId id, Entry ended) in _running.Where(entry => !running.ContainsKey(entry.Key)))
        {
            ProgressAt = now;
            if (image.FindPartition(id)?.Replicas.SequenceEqual(ended.Move.To) == true)
                Remember(ended.Move);
        }

        _running = running;
    }

    private Entry EntryOf(ClusterImage image, TopicImage topic, int index)
    {
        var id = new PartitionId(topic.Id, index);
        PartitionImage partition = topic.Partitions[index];
        if (_running.TryGetValue(id, out Entry? known) && known.IsOwn && partition.Target.SequenceEqual(known.Move.To))
            return known;

        (string reason, string explanation) = Guess(image, partition);
        long bytes = survey.Sizes.GetValueOrDefault(id) * partition.Adding.Length;
        var move = new MoveReport(
            topic.Name, index, [.. partition.Original], [.. partition.Target], bytes, reason, explanation);
        return new Entry(move, IsOwn: false);
    }

    private void Remember(MoveReport move)
    {
        _recent.Enqueue(move);
        if (_recent.Count > MaxRecent)
            _recent.Dequeue();
    }

    private sealed record Entry(MoveReport Move, bool IsOwn)
    {
        public BrokerId[] Adding { get; } = [.. Move.To.Except(Move.From)];
    }
}
