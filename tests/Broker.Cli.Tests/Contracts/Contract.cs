using Xunit;

namespace Broker.Cli.Tests.Contracts;

/// <summary>A file in this folder that lists, one to a line, the names on which users' programs depend.</summary>
internal sealed class Contract(string file)
{
    private const string RecordVariable = "BROKER_RECORD_CONTRACTS";

    private readonly string _path = Path.Combine(Checkout.Root, "tests", "Broker.Cli.Tests", "Contracts", file);

    public static bool IsRecording => Environment.GetEnvironmentVariable(RecordVariable) == "1";

    public static string? Difference(string file, IEnumerable<string> recorded, IEnumerable<string> actual)
    {
        string removed = string.Concat(recorded.Except(actual).Select(line => $"- {line}\n"));
        string added = string.Concat(actual.Except(recorded).Select(line => $"+ {line}\n"));
        if (removed.Length > 0)
        {
            return $"These entries of {file} were removed or renamed, which breaks users' programs. Restore them. "
                + $"Delete a line from the file only if it was never released.\n{removed}{added}";
        }

        return added.Length == 0
            ? null
            : $"These entries are not in {file} yet. Record them with: "
                + $"{RecordVariable}=1 scripts/test --suite Cli --filter ContractTests\n{added}";
    }

    /// <summary>Fails unless the file has exactly these lines. Recording adds lines, and never removes one.</summary>
    public void Verify(IEnumerable<string> lines)
    {
        string[] actual = [.. lines.Distinct().Order(StringComparer.Ordinal)];
        if (IsRecording)
            File.WriteAllLines(_path, [.. File.ReadAllLines(_path).Union(actual).Order(StringComparer.Ordinal)]);
        if (Difference(file, File.ReadAllLines(_path), actual) is { } difference)
            Assert.Fail(difference);
    }
}
