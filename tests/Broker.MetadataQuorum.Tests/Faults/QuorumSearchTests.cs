using Xunit;

namespace Broker.MetadataQuorum.Tests;

[Trait("Tier", "Default")]
public sealed class QuorumSearchTests
{
    private const int SeedsPerBatch = 3;

    public static TheoryData<int> Batches => [.. Enumerable.Range(0, Tier.IsFull ? 20 : 1)];

    /// <summary>A seed mostly waits for timers, so several run at once.</summary>
    [Theory]
    [MemberData(nameof(Batches))]
    public Task A_healthy_majority_makes_progress_and_loses_nothing(int batch) =>
        Task.WhenAll(Enumerable.Range(1 + (batch * SeedsPerBatch), SeedsPerBatch).Select(RunAsync));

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
