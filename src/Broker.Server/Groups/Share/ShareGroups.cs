using Broker.Protocol;
using Broker.Server.Groups.Consumer;
using Broker.Server.Groups.Log;
using Broker.Server.Groups.State;
using Broker.Server.Partitions;
using Broker.Server.Timing;

namespace Broker.Server.Groups.Share;

/// <summary>
/// Runs the operations and session timers of one coordinator's share groups. A group has one write in flight at most;
/// operations that arrive meanwhile share the next one, so each round starts from committed state.
/// </summary>
/// <param name="gate">The coordinator's lock, which every caller holds.</param>
/// <param name="append">Appends atomically. Reports the outcome, and later that the write can no longer commit.</param>
internal sealed class ShareGroups(
    Lock gate,
    Partition partition,
    GroupTable table,
    GroupResources resources,
    TopicWatch topics,
    Action<IReadOnlyList<GroupRecord>, Action<ErrorCode>, Action> append)
{
    private const int OperationsPerRound = 50;

    // Spaces out the retries of a removal that cannot be written.
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    private readonly SortedDictionary<string, Active> _active = new(StringComparer.Ordinal);

    /// <summary>Whether the id belongs to a share group, or to one that is being created.</summary>
    public bool Contains(string id) => _active.ContainsKey(id) || table.ShareOf(id) is not null;

    /// <summary>Starts a term, in which every stored member has a full session timeout.</summary>
    public void Begin()
    {
        foreach (string id in table.Ids.Where(id => table.ShareOf(id) is { Members.IsEmpty: false }))
            Advance(Activate(id));
    }

    public void End()
    {
        foreach (Active active in _active.Values)
        {
            resources.Deadlines.Remove(active);
            FailWaiting(active, ErrorCode.NotCoordinator);
        }

        _active.Clear();
    }

    /// <summary>The mode of assignment in the group's current round; see <see cref="ShareRules"/>.</summary>
    public bool AssignsAll(string id) => _active.GetValueOrDefault(id) is { AssignsAll: true };

    public void RenewSession(string id, string member)
    {
        if (_active.TryGetValue(id, out Active? active) && active.LastHeartbeat.ContainsKey(member))
            active.LastHeartbeat[member] = resources.Time.GetTimestamp();
    }

    /// <summary>Completes when the result is committed.</summary>
    public Task<ShareResult> UpdateAsync(string id, Func<ShareGroup, ShareResult> change)
    {
        var operation = new Operation(change, new(TaskCreationOptions.RunContinuationsAsynchronously));
        Active active = Activate(id);
        active.Waiting.Enqueue(operation);
        Advance(active);
        return operation.Result.Task;
    }

    private static void FailWaiting(Active active, ErrorCode error)
    {
        while (active.Waiting.TryDequeue(out Operation? operation))
            operation.Result.SetResult(ShareResult.Failed(active.Id, error));
    }

    private Active Activate(string id)
    {
        if (!_active.TryGetValue(id, out Active? active))
        {
            _active.Add(id, active = new Active(id, partition.Guarded<Active>(OnTimer)));
            TrackSessions(active);
        }

        return active;
    }

    private bool IsCurrent(Active active) => _active.GetValueOrDefault(active.Id) == active;

    private TimeSpan SessionTimeoutOf(string id) => resources.Groups.Share.For(id, resources.Image()).SessionTimeout;

    private void TrackSessions(Active active) => active.LastHeartbeat = (table.ShareOf(active.Id)?.Members.Keys ?? [])
        .ToDictionary(id => id, id => active.LastHeartbeat.GetValueOrDefault(id, resources.Time.GetTimestamp()));

    private void OnTimer(Active active)
    {
        lock (gate)
        {
            if (!IsCurrent(active) || active.IsWriting)
                return;

            TimeSpan timeout = SessionTimeoutOf(active.Id);
            RunRound(active, [.. active.LastHeartbeat
                .Where(member => resources.Time.GetElapsedTime(member.Value) >= timeout).Select(member => member.Key)]);
            Advance(active);
        }
    }

    private void Advance(Active active)
    {
        while (!active.IsWriting && active.Waiting.Count > 0)
            RunRound(active, []);
        if (active.IsInDoubt)
            FailWaiting(active, ErrorCode.CoordinatorNotAvailable);
        if (active.IsWriting || !IsCurrent(active))
            return;

        resources.Deadlines.Remove(active);
        if (active.LastHeartbeat.Count == 0)
        {
            _active.Remove(active.Id);
            return;
        }

        TimeSpan left = SessionTimeoutOf(active.Id) - resources.Time.GetElapsedTime(active.LastHeartbeat.Values.Min());
        long due = resources.Deadlines.After(left > TimeSpan.Zero ? left : TimeSpan.Zero);
        resources.Deadlines.Add(active, Math.Max(due, active.RetryAt));
    }

    private void RunRound(Active active, string[] expired)
    {
        KnownTopics known = topics.Current;
        ShareGroup before = table.ShareOf(active.Id) ?? new ShareGroup(active.Id);
        bool assignsAll = active.AssignsAll =
            resources.Groups.Share.For(active.Id, resources.Image()).HasSingleActiveConsumer;
        ShareGroup after = expired.Length > 0 ? ShareRules.Remove(before, expired, known, assignsAll) : before;
        if (!ReferenceEquals(known.Shapes, active.SeenTopics?.Shapes))
            after = ShareRules.Refresh(after, known, assignsAll);
        if (assignsAll != active.HasAssignedAll)
            after = ShareRules.Reassign(after, known, assignsAll);
        after = ShareRules.TrackTopics(before, after, topics.Current);

        List<(Operation, ShareResult)> results = [];
        while (results.Count < OperationsPerRound && active.Waiting.TryDequeue(out Operation? next))
        {
            ShareResult result = next.Change(after);
            if (result.Error == ErrorCode.None)
                result = result with { Group = ShareRules.TrackTopics(after, result.Group, topics.Current) };
            results.Add((next, result));
            if (result.Error == ErrorCode.None)
                after = result.Group;
        }

        Write(active, [.. ShareRecord.Between(before, after)], error =>
        {
            foreach ((Operation operation, ShareResult result) in results)
                operation.Result.SetResult(error == ErrorCode.None ? result : ShareResult.Failed(active.Id, error));
            if (error == ErrorCode.None)
            {
                (active.SeenTopics, active.HasAssignedAll) = (known, assignsAll);
                resources.Events.Changed(before, after, expired);
                return;
            }

            (active.IsInDoubt, active.RetryAt) = (true, resources.Deadlines.After(RetryDelay));
            FailWaiting(active, error);
        });
    }

    private void Write(Active active, GroupRecord[] records, Action<ErrorCode> done)
    {
        if (records.Length == 0)
        {
            done(ErrorCode.None);
            return;
        }

        active.IsWriting = true;
        append(records, done, () =>
        {
            active.IsWriting = active.IsInDoubt = false;
            TrackSessions(active);
            Advance(active);
        });
    }

    private sealed record Operation(Func<ShareGroup, ShareResult> Change, TaskCompletionSource<ShareResult> Result);

    /// <summary>A group that has members or unfinished operations.</summary>
    private sealed class Active(string id, Action<Active> onTimer) : Deadline
    {
        public string Id { get; } = id;

        public Queue<Operation> Waiting { get; } = new();

        /// <summary>A timestamp for each committed member.</summary>
        public Dictionary<string, long> LastHeartbeat { get; set; } = [];

        public KnownTopics? SeenTopics { get; set; }

        public bool AssignsAll { get; set; }

        /// <summary>The mode of the last round that this coordinator committed.</summary>
        public bool HasAssignedAll { get; set; }

        public bool IsWriting { get; set; }

        /// <summary>The write has timed out but may still commit.</summary>
        public bool IsInDoubt { get; set; }

        public long RetryAt { get; set; }

        protected internal override void Expired() => onTimer(this);
    }
}
