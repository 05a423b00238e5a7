using DotNext.Net.Cluster.Consensus.Raft;
using Xunit;

namespace Broker.MetadataQuorum.Tests;

public sealed class LogSenderTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("log-sender-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData(HeartbeatResult.ReplicatedWithLeaderTerm, HeartbeatResult.Replicated)]
    [InlineData(HeartbeatResult.Replicated, HeartbeatResult.Replicated)]
    [InlineData(HeartbeatResult.Rejected, HeartbeatResult.Replicated)]
    public async Task A_follower_continues_after_a_snapshot_but_is_not_counted_for_later_entries(
        HeartbeatResult answer, HeartbeatResult counted)
    {
        await using var log = new TestLog(Path.Combine(_root, "log"), entriesPerSnapshot: 4);
        await log.BeginTermAsync(1);
        for (int i = 0; i < 6; i++)
            await log.LeadAsync(1);
        await log.CommitAsync(5);
        await log.AppliedAsync(5);

        Assert.Equal(counted, await log.SendAsync(1, answer));
        Assert.Equal(answer, await log.SendAsync(5, answer));
    }

    [Theory]
    [InlineData(100, HeartbeatResult.ReplicatedWithLeaderTerm)]
    [InlineData(300, HeartbeatResult.ReplicatedWithLeaderTerm)]
    [InlineData(2200, HeartbeatResult.Replicated)]
    public async Task A_follower_is_counted_only_if_the_batch_held_all_entries(int entries, HeartbeatResult counted)
    {
        await using var log = new TestLog(Path.Combine(_root, "log"));
        await log.BeginTermAsync(1);
        await log.FollowAsync(1, [.. Enumerable.Repeat(1L, entries)]);

        Assert.Equal(counted, await log.SendAsync(1, HeartbeatResult.ReplicatedWithLeaderTerm));
    }
}
