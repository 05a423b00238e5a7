using Xunit;

namespace Broker.MetadataQuorum.Tests;

[Trait("Tier", "Default")]
public sealed class QuorumSearchTests
{
    private const int SeedsPerBatch = 3;

    /// <summary>A seed mostly waits for timers, so several run at once.</summary>
    [Fact]
    public async Task A_healthy_majority_makes_progress_and_loses_nothing()
    {
        foreach (int[] batch in Search.Seeds(SeedsPerBatch).Chunk(SeedsPerBatch))
            await Task.WhenAll(batch.Select(RunAsync));
    }

    private static Task RunAsync(int seed) => Task.Run(async () =>
    {
        try
        {
            await using var search = new QuorumSearch(seed);
            await search.RunAsync();
        }
        catch (Exception failure)
        {
            throw new InvalidOperationException($"seed {seed} failed", failure);
        }
    });
}
