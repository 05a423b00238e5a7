using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Xunit;

namespace Broker.MetadataQuorum.Tests;

public sealed class LargeImageTests
{
    private const int PerTopic = 10_000;

    private static readonly ImmutableArray<BrokerId> Replicas = [new(1), new(2), new(3)];

    [Fact]
    public async Task Observers_share_an_encoded_image_until_it_or_the_leader_changes()
    {
        var feed = new ImageFeed(keptBytes: 0);
        var responses = new ImageResponses(feed);
        feed.Load(ClusterImage.Empty with { Index = 1 });

        byte[][] all = await Task.WhenAll(Enumerable.Range(0, 47).Select(_ => EncodeAsync(term: 1)));
        Assert.All(all, bytes => Assert.Same(all[0], bytes));
        feed.Load(ClusterImage.Empty with { Index = 2 });
        Assert.Equal(2, PeerCodec.ReadNews(await EncodeAsync(term: 1)).Image!.Index);
        Assert.Equal(2, PeerCodec.ReadNews(await EncodeAsync(term: 2)).Leadership.Term);

        Task<byte[]> EncodeAsync(int term) =>
            responses.EncodeAsync(new(Replicas[0], term), 0, TestContext.Current.CancellationToken);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Large_entries_cause_a_snapshot_of_200_000_partitions_that_reaches_a_voter_and_an_observer()
    {
        await using TestQuorum quorum = await TestQuorum.StartAsync(3);
        await quorum.UntilAsync(() => quorum.Brokers.All(broker => broker.IsOpen));
        TestBroker leader = await quorum.LeaderAsync();
        int absent = quorum.Brokers.First(broker => broker != leader).Id.Value;
        await quorum[absent].KillAsync();

        TopicId[] topics = [.. Enumerable.Range(0, 20).Select(seed => TopicId.New(new Random(seed)))];
        foreach ((int number, TopicId topic) in topics.Index())
        {
            await quorum.CommitAsync(new TopicCreated(
                topic, $"topic-{number}", [.. Enumerable.Repeat(Replicas, PerTopic)],
                ImmutableSortedDictionary<string, string>.Empty));
        }

        // The controller commits up to 100,000 reports in one entry.
        long index = 0;
        for (int term = 1; term <= 7; term++)
        {
            index = await quorum.CommitAsync(new LeadershipReported(
            [
                .. from topic in topics.Skip(term % 2 * 10).Take(10)
                   from partition in Enumerable.Range(0, PerTopic)
                   select new LeadershipReport(topic, partition, new Term(term), Replicas[0], Replicas),
            ]));
        }

        await quorum.UntilAsync(() => Directory.GetFiles(quorum.DirectoryOf(leader.Id.Value), "snapshot-*").Length > 0);
        TestBroker[] all = [leader, quorum.Start(absent), quorum.Start(4)];
        await quorum.UntilAsync(() => all.All(broker => broker.IsOpen && broker.Quorum.Image.Index == index));
        Assert.Single(all.Select(broker => ImageHash.Of(broker.Quorum.Image)).Distinct());
    }
}
