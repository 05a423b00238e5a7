namespace Broker.TestRunner.Jobs;

/// <summary>A file with one result per line, the newest last. Several runs may use it at once.</summary>
internal sealed class ResultFile(string path)
{
    public const int MaxResults = 5000;

    /// <summary>Leaves out a line that is not a result, such as one that another version wrote.</summary>
    public List<JobResult> Read() =>
        File.Exists(path) ? [.. File.ReadLines(path).Select(JobResult.Parse).OfType<JobResult>()] : [];

    /// <param name="replaces">Which of the same job's results to drop.</param>
    public void Add(JobResult result, Func<JobResult, bool> replaces)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        using FileStream exclusive = Lock();
        File.WriteAllLines($"{path}.partial", Read().Where(other => other.Job != result.Job || !replaces(other))
            .Append(result).TakeLast(MaxResults).Select(each => each.Format()).Prepend(JobResult.Header));
        File.Move($"{path}.partial", path, overwrite: true);
    }

    private FileStream Lock()
    {
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                return new FileStream($"{path}.lock", FileMode.OpenOrCreate, FileAccess.Write, FileShare.None);
            }
            catch (IOException) when (attempt < 200)
            {
                Task.Delay(50).Wait();
            }
        }
    }
}
