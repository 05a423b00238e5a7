using Xunit;

namespace Broker.Raft.Tests.Transcripts;

/// <summary>
/// Runs the scenarios in this folder. A line that starts with <c>&gt;</c> is a command of <see cref="ScriptedGroup"/>,
/// and the lines after it are its output. BROKER_RECORD_CONTRACTS=1 rewrites the output.
/// </summary>
public sealed class TranscriptTests
{
    private const string Prompt = "> ";

    private static readonly string Folder = FindFolder();

    public static TheoryData<string> Names =>
        [.. Directory.GetFiles(Folder, "*.txt").Select(path => Path.GetFileNameWithoutExtension(path)).Order()];

    [Theory]
    [MemberData(nameof(Names))]
    public void The_group_behaves_as_in_the_transcript(string name)
    {
        string path = Path.Combine(Folder, $"{name}.txt");
        var group = new ScriptedGroup();
        List<string> actual = [];
        foreach (string line in File.ReadLines(path).Where(line => line is "" or ['#' or '>', ..]))
        {
            actual.Add(line);
            if (line.StartsWith(Prompt, StringComparison.Ordinal))
                actual.AddRange(group.Run(line[Prompt.Length..].Split(' ')));
        }

        if (Environment.GetEnvironmentVariable("BROKER_RECORD_CONTRACTS") == "1")
            File.WriteAllLines(path, actual);
        Assert.Equal(File.ReadAllLines(path), actual);
    }

    private static string FindFolder()
    {
        const string Relative = "tests/Broker.Raft.Tests/Transcripts";
        var directory = new DirectoryInfo(AppContext.BaseDirectory);
        while (!Directory.Exists(Path.Combine(directory.FullName, Relative)))
            directory = directory.Parent ?? throw new DirectoryNotFoundException(Relative);
        return Path.Combine(directory.FullName, Relative);
    }
}
