using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Tiering.Backups;
using Broker.Tiering.Retaining;
using Broker.Tiering.Stores;
using Broker.Tiering.Tests.Restoring;
using Broker.Tiering.Tests.Stores;
using Microsoft.Extensions.Time.Testing;

namespace Broker.Tiering.Tests.Retaining;

/// <summary>It counts the live bytes of the process, so it runs alone.</summary>
[Collection(nameof(SweepMemoryTests))]
[CollectionDefinition(nameof(SweepMemoryTests), DisableParallelization = true)]
public sealed class SweepMemoryTests
{
    private const int ObjectsPerPoint = 500;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_sweep_over_a_week_of_points_holds_no_more_than_one_over_a_few()
    {
        (long few, long week) = (await PeakAsync(5), await PeakAsync(120 + 24 + 7));
        TestContext.Current.TestOutputHelper!.WriteLine($"live bytes: {few} with 5 points, {week} with 151");

        // The keys of all points alone would take 10 MB.
        Assert.InRange(week, 0, few + (3 << 20));
    }

    // No two points share an object, and the sweep has to read each of them.
    private static async Task<long> PeakAsync(int points)
    {
        var time = new FakeTimeProvider();
        var bucket = new MemoryBucket(time);
        var archive = new BackupArchive(new MemoryStore(bucket));
        byte[] image = ImageCodec.Encode(ClaimingCluster.NewImage(FeatureLevel.Newest));
        BackupPoint latest = null!;
        for (int number = 1; number <= points; number++, time.Advance(TimeSpan.FromHours(1)))
        {
            BackupObject[] objects = [.. Enumerable.Range(0, ObjectsPerPoint + 1)
                .Select(_ => new BackupObject(number, Guid.NewGuid(), 0, 0))];
            Array.ForEach(objects, each => bucket.Set(each.Key, []));
            var partition = new PartitionBackup
            {
                Id = default,
                First = new(1),
                Last = new(0),
                LastTerm = Term.Zero,
                EndOffset = Offset.Zero,
                Segments = [new SegmentCopy(default, [.. objects.Skip(1)])],
            };
            var partitions = ImmutableSortedDictionary<PartitionId, PartitionBackup>.Empty.Add(default, partition);
            await archive.WritePointAsync(latest = new(number, default, default, image, partitions), Token);
        }

        (long before, long peak) = (LiveBytes(), 0);
        var store = new InterruptedStore(
            archive.Store, points / 2, () => Task.FromResult(peak = Math.Max(peak, LiveBytes() - before)))
        {
            Repeats = true,
        };
        await BackupSweep.RunAsync(new(store), latest, new(1, Hours: 168), Token);
        Assert.Equal(points * ObjectsPerPoint, bucket.Keys.Count(key => BackupObject.PointOf(key) is not null));
        return peak;
    }

    private static long LiveBytes()
    {
        GC.Collect();
        return GC.GetGCMemoryInfo(GCKind.FullBlocking).PromotedBytes;
    }
}
