using Broker.TestRunner.Checkouts;

namespace Broker.TestRunner.Jobs;

/// <summary>The tracked file with the last result of each job.</summary>
internal sealed class JobTable(Checkout checkout, IReadOnlyList<Job> jobs)
{
    private const string NeverRun = "never";

    private readonly string _path = checkout.PathOf(Checkout.JobTable);

    /// <summary>Git merges the file by keeping the lines of both sides, so the latest line of a job counts.</summary>
    public Dictionary<string, JobResult> Read()
    {
        Dictionary<string, JobResult> results = [];
        string[] lines = File.Exists(_path) ? File.ReadAllLines(_path) : [];
        for (int index = 0; index < lines.Length; index++)
        {
            string[] fields = lines[index].Split(['\t', ' '], StringSplitOptions.RemoveEmptyEntries);
            if (fields is [] or [['#', ..], ..] or [_, NeverRun])
                continue;
            JobResult result = JobResult.Parse(fields[1..]) ?? throw new UsageException(
                $"line {index + 1} of {Checkout.JobTable} is not a job's result; delete it, and the job runs again");
            if (!results.TryGetValue(fields[0], out JobResult? other) || other.Ended < result.Ended)
                results[fields[0]] = result;
        }

        return results;
    }

    /// <summary>Replaces one line, and drops those of unknown jobs. Two runs may do so at once.</summary>
    public void Write(Job job, JobResult result)
    {
        string partial = checkout.PathOf(".build/jobs.tsv");
        Directory.CreateDirectory(Path.GetDirectoryName(partial)!);
        using FileStream exclusive = Lock($"{partial}.lock");
        Dictionary<string, JobResult> results = Read();
        results[job.Name] = result;
        File.WriteAllLines(partial, jobs.Select(each => each.Name).Order(StringComparer.Ordinal)
            .Select(name => $"{name}\t{results.GetValueOrDefault(name)?.Format() ?? NeverRun}")
            .Prepend(JobResult.Header));
        Directory.CreateDirectory(Path.GetDirectoryName(_path)!);
        File.Move(partial, _path, overwrite: true);
    }

    private static FileStream Lock(string path)
    {
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                return new FileStream(path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.None);
            }
            catch (IOException) when (attempt < 200)
            {
                Task.Delay(50).Wait();
            }
        }
    }
}
