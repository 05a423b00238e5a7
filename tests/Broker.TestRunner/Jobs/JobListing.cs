using System.Globalization;

namespace Broker.TestRunner.Jobs;

/// <summary>Prints the state of jobs.</summary>
internal static class JobListing
{
    public static void Print(TextWriter output, IReadOnlyList<JobStatus> jobs)
    {
        int width = jobs.Select(job => job.Job.Name.Length).Append(3).Max();
        output.WriteLine($"{"job".PadRight(width)}  {"state",-9}  {"commit",-8}  {"date",-10}  {"time",6}  {"CPU",6}");
        foreach (JobStatus job in JobStatus.ByUrgency(jobs))
        {
            string last = job.Last is not { } result
                ? ""
                : $"{result.Commit,-8}  {result.Ended.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture)}  "
                    + $"{Minutes(result.Seconds),6}  {Minutes(result.CpuSeconds),6}";
            string note = job.IsTooLong ? $"  over {Job.MaxLength.TotalMinutes} minutes: split it" : "";
            output.WriteLine($"{job.Job.Name.PadRight(width)}  {Word(job.State),-9}  {last}{note}".TrimEnd());
        }

        output.WriteLine(Summary(jobs));
    }

    /// <summary>Such as "90 jobs: 1 failed, 4 stale, 85 passed".</summary>
    public static string Summary(IReadOnlyList<JobStatus> jobs) => jobs.Count == 0
        ? "no jobs"
        : $"{jobs.Count} {(jobs.Count == 1 ? "job" : "jobs")}: " + string.Join(", ", jobs.CountBy(job => job.State)
            .OrderBy(each => each.Key).Select(each => $"{each.Value} {Word(each.Key)}"));

    public static string Minutes(double seconds) => $"{(int)seconds / 60}:{(int)seconds % 60:00}";

    private static string Word(JobState state) => $"{state}".ToLowerInvariant();
}
