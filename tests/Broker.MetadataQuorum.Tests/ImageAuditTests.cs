using System.Buffers;
using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Storage;
using MessagePack;
using Xunit;

namespace Broker.MetadataQuorum.Tests;

public sealed class ImageAuditTests
{
    [Fact]
    public async Task Every_broker_names_the_one_whose_image_differs()
    {
        await using TestQuorum quorum = await TestQuorum.StartAsync(
            3, options => options with { EntriesPerSnapshot = 1 });
        long index = await quorum.CommitAsync(Records.Numbered(1));
        await quorum.UntilAllAsync(image => image.Index == index);
        Assert.Empty((await quorum[1].Quorum.DescribeAsync(quorum.Token)).Diverged);

        await quorum[2].KillAsync();
        using var files = new PosixFileSystem();
        var store = new SnapshotStore(files, quorum.DirectoryOf(2));
        byte[] altered = ImageCodec.Encode(quorum[1].Quorum.Image with { NextProducerId = 7 });
        store.Save(new SnapshotEntry(index, store.LoadNewest()!.Term, altered));
        await quorum.Start(2).OpeningEnds;

        foreach (TestBroker broker in quorum.Brokers)
        {
            IReadOnlyList<BrokerId> diverged;
            do
                diverged = (await broker.Quorum.DescribeAsync(quorum.Token)).Diverged;
            while (diverged.Count == 0);
            Assert.Equal([new BrokerId(2)], diverged);
        }
    }

    [Theory]
    [InlineData(0UL, false)]
    [InlineData(1UL, true)]
    public async Task A_version_with_another_layout_gets_no_hash(ulong difference, bool isEmpty)
    {
        await using TestQuorum quorum = await TestQuorum.StartAsync(1);
        long index = await quorum.CommitAsync(Records.Numbered(1));
        byte[] request = PeerCodec.Write(3, (ref MessagePackWriter writer) =>
        {
            writer.Write((int)QuorumRequest.ImageHash);
            writer.Write(index);
            writer.Write(ImageHash.Layout ^ difference);
        });

        IMetadataPeerService service = quorum[1].Quorum;

        Assert.Equal(isEmpty, (await service.AnswerAsync(new BrokerId(2), request, quorum.Token)).IsEmpty);
    }

    [Fact]
    public void The_layout_is_that_of_release_1_0_so_a_mixed_cluster_is_audited() =>
        Assert.Equal(6013495634626025547UL, ImageHash.Layout);

    [Fact]
    public void The_hash_depends_on_the_content_and_not_on_the_order_of_a_map()
    {
        var descending = Comparer<string>.Create((left, right) => string.CompareOrdinal(right, left));
        ClusterImage With(string a, string b) => ClusterImage.Empty with
        {
            BrokerConfigs = ClusterImage.Empty.BrokerConfigs.Add(
                BrokerId.None, ImmutableSortedDictionary.Create<string, string>(descending).Add("a", a).Add("b", b)),
        };

        ClusterImage loaded = ImageCodec.Decode(new ReadOnlySequence<byte>(ImageCodec.Encode(With("1", "2"))));

        Assert.Equal(ImageHash.Of(With("1", "2")), ImageHash.Of(loaded));
        Assert.NotEqual(ImageHash.Of(With("2", "1")), ImageHash.Of(loaded));
    }
}
