using System.Text.RegularExpressions;
using Xunit;

namespace Broker.Simulation.Tests.Transcripts;

/// <summary>
/// Runs the scenarios in this folder. A line that starts with <c>&gt;</c> is a command of
/// <see cref="ScriptedCluster"/>, and the lines after it are its output, in which <c>{a|b}</c> matches either text.
/// After the last command all faults end, and the cluster must have every acknowledged record.
/// </summary>
public sealed class TranscriptTests
{
    private const string Prompt = "> ";

    private static readonly string Folder = FindFolder();

    public static TheoryData<string> Names =>
        [.. Directory.GetFiles(Folder, "*.txt").Select(path => Path.GetFileNameWithoutExtension(path)).Order()];

    [Theory]
    [MemberData(nameof(Names))]
    public void The_cluster_behaves_as_in_the_transcript(string name) => Searches.Run(1, seed => Run(name, seed));

    private static void Run(string name, int seed)
    {
        string[] expected = [.. File.ReadLines(Path.Combine(Folder, $"{name}.txt")).Where(IsSignificant)];
        List<string> actual = [];
        using var cluster = new ScriptedCluster(seed);
        foreach (string command in expected.Where(line => line.StartsWith(Prompt, StringComparison.Ordinal)))
        {
            actual.Add(command);
            actual.AddRange(cluster.Run(command[Prompt.Length..].Split(' ')));
            if (cluster.Violation is not null)
                break;
        }

        if ((cluster.Violation ?? cluster.Conclude()) is { } violation)
            actual.Add($"violation: {violation}");
        int same = expected.Zip(actual).TakeWhile(pair => Matches(pair.First, pair.Second)).Count();
        if (same < Math.Max(expected.Length, actual.Count))
        {
            string marked = string.Join('\n', actual.Select((line, i) => (i == same ? "!! " : "   ") + line));
            Assert.Fail($"{name}.txt expects \"{expected.ElementAtOrDefault(same)}\" at the mark:\n{marked}");
        }
    }

    private static bool IsSignificant(string line) => line.Length > 0 && line[0] != '#';

    private static bool Matches(string expected, string actual) => Regex.IsMatch(
        actual, $"^{Regex.Escape(expected).Replace(@"\{", "(").Replace('}', ')').Replace(@"\|", "|")}$");

    private static string FindFolder()
    {
        const string Relative = "tests/Broker.Simulation.Tests/Transcripts";
        var directory = new DirectoryInfo(AppContext.BaseDirectory);
        while (!Directory.Exists(Path.Combine(directory.FullName, Relative)))
            directory = directory.Parent ?? throw new DirectoryNotFoundException(Relative);
        return Path.Combine(directory.FullName, Relative);
    }
}
