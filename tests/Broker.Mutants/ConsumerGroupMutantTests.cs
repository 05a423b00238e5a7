using Broker.Server.Tests.Groups.Consumer;
using Xunit;

namespace Broker.Mutants;

/// <summary>
/// Deliberate bugs of groups of the newer protocol, each caught by the property that holds them to what their members
/// read.
/// </summary>
public sealed class ConsumerGroupMutantTests
{
    private const string Folder = "ConsumerGroups/";
    private const int Seeds = 300;

    public static TheoryData<string> Mutations =>
        [.. Mutant.All.Where(name => name.StartsWith(Folder, StringComparison.Ordinal))];

    [Fact]
    [Trait("Tier", "Full")]
    public void Without_a_mutation_the_seeds_pass() => Assert.Null(FirstBrokenSeed());

    [Theory]
    [MemberData(nameof(Mutations))]
    public void A_mutation_is_caught(string mutation) =>
        Mutant.AssertCaught(mutation, FirstBrokenSeed, $"{Seeds} seeds");

    private static string? FirstBrokenSeed()
    {
        for (int seed = 1; seed <= Seeds; seed++)
        {
            try
            {
                new ConsumerGroupProperties().Nothing_is_read_twice_and_all_is_read_when_all_is_well(seed);
            }
            catch (Exception failure)
            {
                return $"seed {seed}, {failure.Message.Split('\n')[0]}";
            }
        }

        return null;
    }
}
