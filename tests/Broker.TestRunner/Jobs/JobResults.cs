using Broker.TestRunner.Checkouts;

namespace Broker.TestRunner.Jobs;

/// <summary>
/// The last result of each job in this checkout, and the results that the machine's clones share: one for each job and
/// hash of its inputs. A cache that cannot be read or written only costs a repeated job.
/// </summary>
/// <param name="cache">The folder that clones share. Null or empty for none.</param>
internal sealed class JobResults(Checkout checkout, string? cache)
{
    public const string CacheVariable = "BROKER_RELEASE_CACHE";
    public const string OwnFile = ".build/jobs.tsv";

    private readonly ResultFile _own = new(checkout.PathOf(OwnFile));

    private readonly ResultFile? _shared =
        string.IsNullOrEmpty(cache) ? null : new(checkout.PathOf(Path.Combine(cache, "jobs.tsv")));

    /// <summary>Returns a function that finds the result which says most about a job in the working tree.</summary>
    public Func<Job, JobResult?> Read()
    {
        List<JobResult> own = _own.Read();
        ILookup<string, JobResult> shared = ReadShared().ToLookup(result => result.Job);
        return job =>
        {
            (string? inputs, string? covered) = (job.InputsIn(checkout), job.CoveredIn(checkout));
            JobResult? last = own.FindLast(result => result.Job == job.Name);
            // A search may fail with a rare seed, so an earlier success must not hide this checkout's failure.
            DateTime? failed = last?.Outcome == Outcome.Failed ? last.Ended : null;
            return shared[job.Name].Where(result => result.Covered == covered && !(result.Ended < failed))
                .Append(last).OfType<JobResult>()
                .MaxBy(result => (result.Inputs == inputs, result.Covered == covered, result.Ended));
        };
    }

    /// <summary>Returns why other clones cannot use the result, if the user should know.</summary>
    public string? Add(JobResult result)
    {
        _own.Add(result, replaces: _ => true);
        try
        {
            // Skipped tests must not replace the result of a run that had the tools.
            if (result is { Inputs: not null, Outcome: not Outcome.Skipped })
                _shared?.Add(result, replaces: other => other.Inputs == result.Inputs);
            return null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return $"not shared with other clones; set {CacheVariable} to a writable folder ({error.Message})";
        }
    }

    private List<JobResult> ReadShared()
    {
        try
        {
            return _shared?.Read() ?? [];
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }
}
