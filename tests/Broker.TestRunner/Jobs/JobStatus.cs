using Broker.TestRunner.Checkouts;
using Broker.TestRunner.Running;

namespace Broker.TestRunner.Jobs;

/// <summary>In the order in which jobs are due.</summary>
internal enum JobState
{
    Failed,

    /// <summary>It has no result, and one of its inputs has changed recently.</summary>
    Changed,

    Stale,

    /// <summary>The last that is due, because on a machine that lacks a tool it will be skipped again.</summary>
    Skipped,

    /// <summary>It has no result, and none of its inputs has changed recently.</summary>
    Unchanged,

    Passed,
}

/// <summary>A job, its last result, and what that result says about the working tree.</summary>
/// <param name="CoveredAge">The <see cref="RecentChanges.AgeOf"/> what it covers. Only set without a result.</param>
internal sealed record JobStatus(
    Job Job, JobResult? Last, JobState State, string? Inputs, string? Covered, int? CoveredAge)
{
    public bool IsDue => State < JobState.Unchanged;

    public bool IsInGate => Job.Gate switch
    {
        GateRule.IfChanged when Last is null => CoveredAge is not null,
        GateRule.IfChanged => Last.Outcome != Outcome.Passed || Covered is null || Covered != Last.Covered,
        _ => Job.Gate == GateRule.Always,
    };

    /// <summary>A failed job may have ended early or hung. One slow run must not keep a job out of budgets.</summary>
    public TimeSpan ExpectedTime => Last?.Outcome == Outcome.Passed
        ? TimeSpan.FromSeconds(Math.Min(Last.Seconds, Job.MaxLength.TotalSeconds))
        : Job.MaxLength / 2;

    /// <summary>The gate may have run it at the lowest priority, so then its CPU time counts.</summary>
    public bool IsTooLong => Last is not null && Job.MaxLength.TotalSeconds
        < (Job.Lane == Lane.Background ? Math.Min(Last.Seconds, Last.CpuSeconds) : Last.Seconds);

    /// <param name="since">A job that passed at this commit or later is stale only if what it covers changed.</param>
    public static JobStatus Of(Job job, JobResult? last, Checkout checkout, string? since)
    {
        (string? inputs, string? covered) = (job.InputsIn(checkout), job.CoveredIn(checkout));
        JobState state = last switch
        {
            null => checkout.Changes.AgeOf(job.InputPathsIn(checkout)) is null ? JobState.Unchanged : JobState.Changed,
            { Outcome: Outcome.Failed } => JobState.Failed,
            _ when !IsCurrent(last) => JobState.Stale,
            { Outcome: Outcome.Skipped } => JobState.Skipped,
            _ => JobState.Passed,
        };
        return new(job, last, state, inputs, covered, last is null ? checkout.Changes.AgeOf(job.CoveredPaths) : null);

        bool IsCurrent(JobResult result) => inputs is not null && (inputs == result.Inputs
            || (since is not null && covered == result.Covered && checkout.IsAncestor(since, $"{result.Commit}")));
    }

    /// <summary>
    /// The most urgent first. Among equals, that is the job with the oldest result or, without results, the one that
    /// covers the newest change.
    /// </summary>
    public static IEnumerable<JobStatus> ByUrgency(IEnumerable<JobStatus> jobs) =>
        jobs.OrderBy(job => job.State).ThenBy(job => job.Last?.Ended).ThenBy(job => job.CoveredAge ?? int.MaxValue);

    /// <summary>
    /// Derived from the commit, and above every fixed seed. A failed search repeats its seeds, or a new commit would
    /// hide the failure.
    /// </summary>
    public int? FirstNewSeed(string? commit) => Job.SearchSeconds is null ? null
        : Last is { Outcome: Outcome.Failed, Seed: { } failed } ? failed
        : 1_000_000 + (int)(Convert.ToUInt32(commit ?? "0", 16) % 1_000_000_000);
}
