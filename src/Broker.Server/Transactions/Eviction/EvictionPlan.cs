using Broker.Server.Transactions.Rules;

namespace Broker.Server.Transactions.Eviction;

/// <summary>Chooses the transactional ids to delete before they expire (decision 0107). Pure functions.</summary>
internal static class EvictionPlan
{
    /// <summary>A job can restart from this many of its latest checkpoints, however full the budget is.</summary>
    public const int KeptCheckpoints = 10;

    /// <summary>
    /// The ids that reduce a budget's use to five eighths: the oldest of the jobs that have more than an equal share.
    /// Superseded ids may always use a sixteenth, so a flood of other names does not evict those of a small job.
    /// </summary>
    public static List<TransactionState> Choose(IReadOnlyCollection<TransactionState> states, long limit)
    {
        var jobs = Superseded(states).GroupBy(state => CheckpointId.Parse(state.Id)!.Value.Job)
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
    /// The finished single-use ids whose series has since advanced by <see cref="KeptCheckpoints"/>, oldest first. Only
    /// a commit supersedes a commit: failed checkpoints take ids too, and a job restarts from one that completed.
    /// </summary>
    /// <param name="states">Any subset of the cluster's ids. A smaller one only finds fewer.</param>
    public static List<TransactionState> Superseded(IEnumerable<TransactionState> states)
    {
        var newestFirst =
            from state in states
            let id = state.IsReused ? null : CheckpointId.Parse(state.Id)
            where id is not null
            orderby state.UpdatedAt descending, id.GetValueOrDefault().Checkpoint descending
            select (state, id.GetValueOrDefault());
        Dictionary<string, (long Begun, long Committed)> latest = new(StringComparer.Ordinal);
        List<TransactionState> superseded = [];
        foreach ((TransactionState state, CheckpointId id) in newestFirst)
        {
            (long begun, long committed) = latest.GetValueOrDefault(id.Series);
            if ((state.IsCommit ? committed : begun) - id.Checkpoint >= KeptCheckpoints
                && TransactionRules.IsUnused(state, before: long.MaxValue))
            {
                superseded.Add(state);
            }

            latest[id.Series] =
                (Math.Max(begun, id.Checkpoint), state.IsCommit ? Math.Max(committed, id.Checkpoint) : committed);
        }

        superseded.Reverse();
        return superseded;
    }

    private static long SizeOf(TransactionState state) => TransactionBudget.SizeOf(state.Id);
}
