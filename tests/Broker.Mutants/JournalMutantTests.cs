using Xunit;

namespace Broker.Mutants;

/// <summary>Deliberate bugs in the shared journal, each caught by its power-loss tests.</summary>
public sealed class JournalMutantTests
{
    public static TheoryData<string> Mutations =>
        [.. Mutant.All.Where(name => name.StartsWith("Journal/", StringComparison.Ordinal))];

    [Fact]
    public void Without_a_mutation_the_tests_pass() => Assert.Null(FirstFailure());

    [Theory]
    [MemberData(nameof(Mutations))]
    public void A_mutation_is_caught(string mutation) =>
        Mutant.AssertCaught(mutation, FirstFailure, "the journal's tests");

    private static string? FirstFailure() => Stories.FirstToFail("Broker.Storage.Tests.Journal");
}
