using Broker.Server.Budgets;
using Broker.Server.Transactions.Rules;

namespace Broker.Server.Transactions.Eviction;

/// <summary>
/// Chooses the transactional ids to delete before they expire (docs/design/coordinators.md). Pure functions.
/// </summary>
internal static class EvictionPlan
{
    private const int KeptCheckpoints = 10;
    private const long StaleAfterMs = 3_600_000;

    /// <summary>
    /// The ids that reduce a budget's use to five eighths: the oldest of the jobs that have more than an equal share.
    /// Superseded ids may always use a sixteenth, so a flood of other names does not evict those of a small job.
    /// </summary>
    public static List<TransactionState> Choose(IReadOnlyCollection<TransactionState> states, long limit, long now)
    {
        // With a new prefix for each run, the last checkpoints of the finished runs add up.
        List<TransactionState> superseded = Superseded(states);
        HashSet<string> large = [.. states.ExceptBy(superseded.Select(state => state.Id), state => state.Id)
            .GroupBy(state => FairShare.OwnerOf(state.Id)).Where(owner => owner.Sum(SizeOf) > limit / 4)
            .Select(owner => owner.Key)];
        if (large.Count > 0)
        {
            superseded = Superseded(
                states,
                state => now - state.UpdatedAt > StaleAfterMs && large.Contains(FairShare.OwnerOf(state.Id)));
        }

        var jobs = superseded.GroupBy(state => CheckpointId.Parse(state.Id)!.Value.Job)
            .Select(job => (Ids: job, Bytes: job.Sum(SizeOf))).OrderBy(job => job.Bytes).ToArray();
        long others = states.Sum(SizeOf) - jobs.Sum(job => job.Bytes);
        long space = Math.Max((limit / 8 * 5) - others, limit / 16);
        List<TransactionState> evicted = [];
        foreach ((int index, var job) in jobs.Index())
        {
            (long share, long held) = (space / (jobs.Length - index), job.Bytes);
            foreach (TransactionState state in job.Ids)
            {
                if (held <= share)
                    break;
                evicted.Add(state);
                held -= SizeOf(state);
            }

            space -= held;
        }

        return evicted;
    }

    /// <summary>
    /// The finished single-use ids whose series has since advanced by <see cref="KeptCheckpoints"/>, oldest first.
    /// </summary>
    /// <param name="states">Any subset of the cluster's ids.</param>
    /// <param name="isStale">The ids for which one later checkpoint is enough.</param>
    public static List<TransactionState> Superseded(
        IEnumerable<TransactionState> states, Predicate<TransactionState>? isStale = null)
    {
        List<(TransactionState State, CheckpointId Id)> candidates = [];
        foreach (TransactionState state in states)
        {
            if (!state.IsReused && CheckpointId.Parse(state.Id) is { } id)
                candidates.Add((state, id));
        }

        return [.. candidates.OrderByDescending(each => (each.State.UpdatedAt, each.Id.Checkpoint))
            .GroupBy(each => each.Id.Series, each => (each.State, each.Id.Checkpoint))
            .SelectMany(series => SupersededIn([.. series], isStale)).Reverse().OrderBy(state => state.UpdatedAt)];
    }

    private static IEnumerable<TransactionState> SupersededIn(
        (TransactionState State, long Checkpoint)[] newestFirst, Predicate<TransactionState>? isStale)
    {
        long?[] open = [.. newestFirst.Where(each => each.State.Status == TransactionStatus.Ongoing)
            .Select(each => (long?)each.Checkpoint)];
        (long? firstOpen, long? lastOpen) = (open.Min(), open.Max());
        (long begun, long committed, long commitStart) = (0, 0, 0);
        foreach ((TransactionState state, long checkpoint) in newestFirst)
        {
            // A job restarts from a completed checkpoint, and repeats all commits that were pending in it. It then
            // finds its open transactions by trying consecutive ids.
            bool isNeeded = state.IsCommit
                ? commitStart <= state.UpdatedAt
                : checkpoint > committed && checkpoint > firstOpen && checkpoint < lastOpen;
            long distance = (state.IsCommit ? committed : begun) - checkpoint;
            if (!isNeeded && TransactionRules.IsUnused(state, before: long.MaxValue)
                && (distance >= KeptCheckpoints || (distance > 0 && isStale?.Invoke(state) == true)))
            {
                yield return state;
            }

            begun = Math.Max(begun, checkpoint);
            if (state.IsCommit)
                (committed, commitStart) = (Math.Max(committed, checkpoint), Math.Max(commitStart, state.StartTime));
        }
    }

    private static long SizeOf(TransactionState state) => TransactionBudget.SizeOf(state.Id);
}
