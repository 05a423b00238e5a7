using System.Text.RegularExpressions;
using Broker.Mutants.Build;
using Xunit;

// A mutation is enabled for the whole process.
[assembly: Xunit.v3.Parallelization(Mode = Xunit.Sdk.ParallelMode.None)]

namespace Broker.Mutants;

/// <summary>Each deliberate bug fails a test or a seed that its file names, and that passes without the bug.</summary>
public sealed class MutantTests
{
    private const string Extension = ".mutation";

    private static readonly string Folder = Path.Combine(AppContext.BaseDirectory, "Mutations");

    /// <summary>A regular expression that selects mutants by <c>Folder/name</c>, in any tier.</summary>
    private static readonly string? Selection = Environment.GetEnvironmentVariable("BROKER_MUTANTS");

    public static TheoryData<string> Mutants =>
    [
        .. Directory.EnumerateFiles(Folder, "*" + Extension, SearchOption.AllDirectories)
            .Select(path => Path.GetRelativePath(Folder, path)[..^Extension.Length].Replace('\\', '/'))
            .Where(IsSelected).Order(StringComparer.Ordinal),
    ];

    [Theory]
    [MemberData(nameof(Mutants))]
    public void A_mutant_is_caught(string mutant)
    {
        Mutation mutation = Read(mutant);
        int passed = 0;
        foreach (Trial trial in mutation.Tests.SelectMany(LinkedTests.TrialsOf)
            .Concat(mutation.Scenarios.SelectMany(Scenarios.TrialsOf)))
        {
            if (Mutant.With(mutation.Name, trial.Run) is { } failure)
            {
                string? control = trial.Run();
                Assert.True(control is null, $"{trial.Name} also fails without the mutation: {control}");
                TestContext.Current.TestOutputHelper!.WriteLine($"caught by {trial.Name}: {failure}");
                return;
            }

            passed++;
        }

        string catchers = string.Join(", ", mutation.Tests.Concat(mutation.Scenarios));
        Assert.Fail($"{mutant} survives {passed} tests or seeds of {catchers}");
    }

    private static Mutation Read(string mutant) => Mutation.Read(Path.Combine(Folder, mutant + Extension));

    private static bool IsSelected(string mutant) => Selection is { Length: > 0 }
        ? Regex.IsMatch(mutant, Selection)
        : Tier.IsFull || !NeedsSimulator(Read(mutant));

    private static bool NeedsSimulator(Mutation mutation) => mutation.Scenarios.Length > 0
        || mutation.Tests.Any(test => Mutation.Selects("Broker.Simulation.Tests", test));
}
