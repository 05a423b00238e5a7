using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Replication;
using Broker.Server.Controller.Copies;
using Broker.Server.Partitions.Reading;
using Broker.Server.Recovery;
using Broker.Simulation.Disks;
using Broker.Storage;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Server.Tests.Controller.Copies;

public sealed class ImageCopyTests : IDisposable
{
    private const string CopyPath = "/data/" + ImageCopyFile.Name;

    private static readonly ClusterId Cluster = ClusterId.New(new Random(1));

    private readonly DiskReads _loop = new(new ThreadScheduler(), 1);
    private readonly List<ClusterImage> _images = [ClusterImage.Empty];
    private SimulatedFileSystem _disk = new(new Random(1));

    private ClusterImage Image => _images[^1];

    [Fact]
    public async Task After_a_power_loss_at_any_write_no_older_image_and_no_issued_id_is_used()
    {
        for (int crashAt = 1; crashAt < 45; crashAt++)
        {
            _disk = new SimulatedFileSystem(new Random(crashAt));
            _images.RemoveRange(1, _images.Count - 1);
            ImageCopy copy = await StartAsync();
            Assert.True(await copy.ChangeProducerIdsAsync(_ => new(0, 1000)));
            (long required, long issued) = (Image.Index, 0);
            _disk.CrashAt = _disk.Operations + crashAt;

            // Large entries, so that the file is replaced on the way.
            while (await SucceedsAsync(() => copy.RequireAsync(AddTopic(copy, bytes: 25_000))))
            {
                required = Image.Index;
                if (await SucceedsAsync(() => copy.ChangeProducerIdsAsync(ids => new(ids.First + 1, ids.Count - 1))))
                    issued++;
            }

            _disk.Restart();
            ImageCopy found = Open();
            Assert.InRange(found.MinIndex!.Value, required, Image.Index);
            Assert.InRange(found.Stored!.Index, required, Image.Index);
            Assert.Equal(ImageHash.Of(_images[(int)found.Stored.Index]), ImageHash.Of(found.Stored));
            Assert.InRange(found.ProducerIds.First, issued, issued + 1);
        }
    }

    [Fact]
    public async Task A_corrupt_or_truncated_file_never_passes_for_a_complete_one()
    {
        ImageCopy copy = await StartAsync();
        Assert.True(await copy.RequireAsync(AddTopic(copy)));

        // The reconciler does not require this entry.
        Commit(copy, new AccessChanged([], [], []));
        await copy.EndAsync();
        SimulatedFileSystem intact = _disk.Present();
        Assert.Equal(Image.Index, Open().Stored!.Index);

        // The rest of the header's sector is unused.
        int length = intact.Contents(CopyPath).Length;
        foreach (int position in Enumerable.Range(0, length).Where(at => at is < 72 or >= ImageCopyHeader.Size))
        {
            _disk = intact.Durable();
            _disk.FlipBit(CopyPath, position, position % 8);
            AssertUnusable(Open());
            _disk = intact.Durable();
            _disk.CutOff(CopyPath, position);
            AssertUnusable(Open());
        }

        static void AssertUnusable(ImageCopy found) => Assert.False(found.Stored?.Index >= found.MinIndex);
    }

    [Fact]
    public async Task A_full_disk_blocks_no_deletion_and_leaves_no_usable_older_image()
    {
        ImageCopy copy = await StartAsync();
        _disk.Capacity = _disk.UsedBytes;

        Assert.True(await copy.RequireAsync(AddTopic(copy, bytes: 25_000)));
        Assert.Equal((Image.Index, Image.Index - 1), (Open().MinIndex, Open().Stored!.Index));

        // After a failed append, the next change tries to replace the file.
        Assert.True(await copy.RequireAsync(AddTopic(copy)));
        Assert.Equal((Image.Index, Image.Index - 2), (Open().MinIndex, Open().Stored!.Index));

        _disk.Capacity = long.MaxValue;
        await copy.EndAsync();
        Assert.Equal(Image.Index, Open().Stored!.Index);
    }

    [Theory]
    [InlineData(2500, false, 7, 1000, 1007)]
    [InlineData(2500, true, 1507, 1000, 7)]
    [InlineData(500, true, 7, 500, 7)]
    public void A_directory_that_may_be_an_older_copy_takes_the_last_ids(
        long reserved, bool mayBeRolledBack, long first, long count, long firstLeft)
    {
        Assert.Equal(
            (new(first, count), new(firstLeft, reserved - count)),
            ProducerIdReserve.Split(new(7, reserved), mayBeRolledBack));
    }

    [Fact]
    public async Task The_file_stays_in_proportion_to_the_image()
    {
        ImageCopy copy = await StartAsync();
        for (int i = 0; i < 100; i++)
        {
            AddTopic(copy, bytes: 5000);
            Assert.True(await copy.RequireAsync(Commit(copy, new TopicDeleted(Image.Topics.Values.Single().Id))));
        }

        Assert.InRange(_disk.Contents(CopyPath).Length, 1, 80 << 10);
    }

    [Fact]
    public async Task A_broker_that_stops_before_it_is_admitted_keeps_the_newer_image()
    {
        ImageCopy first = await StartAsync();
        Assert.True(await first.RequireAsync(AddTopic(first)));

        ImageCopy second = Open();
        ((IMetadataSubscriber)second).Loaded(_images[1]);
        await second.EndAsync();

        Assert.Equal(Image.Index, Open().Stored!.Index);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_recovery_or_a_new_incarnation_discards_the_image_and_the_ids(bool isRecovery)
    {
        Assert.True(await (await StartAsync()).ChangeProducerIdsAsync(_ => new(0, 1000)));
        using (DataDirectory directory = OpenDirectory())
        {
            if (isRecovery)
                directory.ReplaceCluster(ClusterId.New(new Random(2)));
            else
                directory.BeginNewLife(new Random(2));
        }

        Assert.Equal((null, null, 0), (Open().Stored, Open().MinIndex, Open().ProducerIds.Count));
    }

    [Theory]
    [InlineData(false, 60, 600)]
    [InlineData(true, 0, 15)]
    [InlineData(true, 3600, 15)]
    [InlineData(true, 60, 6)]
    [InlineData(true, 1, 1)]
    public void An_idle_broker_writes_often_only_if_access_can_be_revoked(bool hasAcl, int limit, int seconds)
    {
        ImageCopy copy = Open(TimeSpan.FromSeconds(limit));
        Commit(copy, new ClusterCreated(Cluster, FeatureLevel.Newest));
        if (hasAcl)
            Commit(copy, new AccessChanged([new("User:a", AclOperation.Read, AclResourceType.Topic, "t")], [], []));

        Assert.Equal(TimeSpan.FromSeconds(seconds), copy.ConfirmationInterval);
    }

    [Fact]
    public async Task A_recovery_uses_the_intact_start_of_a_copy_of_its_own_cluster()
    {
        ImageCopy copy = await StartAsync();
        Assert.True(await copy.RequireAsync(AddTopic(copy)));
        using DataDirectory directory = OpenDirectory();
        directory.BeginNewLife(new Random(2));
        directory.ReplaceCluster(ClusterLineage.Successor(Cluster, [new(1)]));
        Assert.Equal((3, null), Read());

        _disk.CutOff(CopyPath, _disk.Contents(CopyPath).Length - 1);
        Assert.Equal((2, "ends at entry 2 of 3"), Read());

        directory.ReplaceCluster(ClusterId.New(new Random(2)));
        Assert.Equal((null, $"belongs to another cluster, {Cluster}"), Read());

        _disk.FlipBit(CopyPath, ImageCopyHeader.Size, 0);
        Assert.Equal((null, "is corrupt"), Read());

        (long?, string?) Read()
        {
            (ClusterImage? image, string? problem) = SurvivingMetadata.ReadCopy(_disk, directory);
            return (image?.Index, problem);
        }
    }

    public void Dispose() => _loop.Dispose();

    private static async Task<bool> SucceedsAsync(Func<Task<bool>> write)
    {
        try
        {
            return await write();
        }
        catch (DiskCrashedException)
        {
            return false;
        }
    }

    private DataDirectory OpenDirectory() => DataDirectory.Open(_disk, "/data", new(1), new Random(1));

    private ImageCopy Open(TimeSpan maxStaleness = default)
    {
        using DataDirectory directory = OpenDirectory();
        if (directory.Cluster.IsEmpty)
            directory.JoinCluster(Cluster);
        return new ImageCopy(_disk, directory, _loop, new FakeTimeProvider(), NullLogger.Instance, _ => Assert.Fail())
        {
            MaxStaleness = maxStaleness,
        };
    }

    // The background task is cancelled, so only the test's own calls write.
    private async Task<ImageCopy> StartAsync()
    {
        ImageCopy copy = Open();
        Commit(copy, new ClusterCreated(Cluster, FeatureLevel.Newest));
        Commit(copy, new BrokerRegistered(new(1), default, default, new("host", 1), [], null, 1, FeatureLevel.Newest));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => copy.RunAsync(new(canceled: true)));
        await copy.EndAsync();
        return copy;
    }

    private long AddTopic(ImageCopy copy, int bytes = 0) => Commit(copy, new TopicCreated(
        new TopicId(Guid.NewGuid()), $"t{Image.Index}", [[new(1)]],
        ImmutableSortedDictionary<string, string>.Empty.Add("padding", new string('x', bytes))));

    private long Commit(ImageCopy copy, MetadataRecord record)
    {
        _images.Add(Image.Apply([record], Image.Index + 1));
        ((IMetadataSubscriber)copy).Applied(Image, [record]);
        return Image.Index;
    }
}
