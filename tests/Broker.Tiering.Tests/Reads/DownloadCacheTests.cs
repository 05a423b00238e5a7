using Broker.Model;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Reading;
using Broker.Server.Partitions.Remote;
using Broker.Storage;
using Broker.Tiering.Reads;

namespace Broker.Tiering.Tests.Reads;

/// <summary>The cache holds four chunks.</summary>
public sealed class DownloadCacheTests
{
    private const int ChunkBytes = 100;

    private static readonly RemoteEntry Entry = new() { First = Offset.Zero, Next = new Offset(1) };

    private readonly Log _log = new();
    private readonly Clock _clock = new();
    private readonly List<int> _started = [];
    private readonly DownloadCache _cache;

    public DownloadCacheTests() => _cache = new DownloadCache(
        4 * ChunkBytes, minEntries: 1, maxEntries: 16, _clock, (_, download, _) => _started.Add(download.Key.Position));

    [Fact]
    public void Readers_share_one_download_however_often_they_time_out()
    {
        Task download = Get(0).Outcome.Download!;
        for (int second = 0; second < 60; second++)
        {
            Pass(1);
            Assert.Same(download, Get(0).Outcome.Download);
        }

        Complete(0);

        Assert.True(download.IsCompletedSuccessfully);
        Assert.Equal(1, _log.WakeUps);
        Assert.NotNull(Get(0).Value);
        Assert.Equal([0], _started);
    }

    [Fact]
    public void More_readers_than_chunks_take_turns_and_no_chunk_is_downloaded_twice()
    {
        List<int> readers = [.. Enumerable.Range(0, 40)];
        for (int completed = 0; readers.Count > 0;)
        {
            int[] served = [.. readers.Where(reader => Get(reader).Value is not null)];
            Assert.InRange(_cache.Used, 0, 4 * ChunkBytes);
            Assert.True(served.Length > 0 || completed < _started.Count, "no reader makes progress");
            foreach (int reader in served)
            {
                _cache.Release(Chunk(reader).Key);
                readers.Remove(reader);
            }

            while (completed < _started.Count)
                Complete(_started[completed++]);
        }

        Assert.Equal(Enumerable.Range(0, 40), _started);
    }

    [Theory]
    [InlineData(true, 2)]
    [InlineData(false, 10)]
    public void A_slow_or_absent_reader_gives_way_after_a_while(bool hasRead, int seconds)
    {
        foreach (int chunk in Enumerable.Range(0, 4))
        {
            Get(chunk);
            Complete(chunk);
            if (hasRead)
                Get(chunk);
        }

        for (int waited = 0; waited < seconds; waited++)
        {
            Get(4);
            Assert.DoesNotContain(4, _started);
            Pass(1);
        }

        Assert.Contains(4, _started);
    }

    [Fact]
    public void Read_ahead_leaves_room_for_a_waiting_reader_and_its_failure_is_not_reported()
    {
        Assert.Equal(3, Enumerable.Range(0, 4).Count(chunk => _cache.TryReadAhead(Chunk(chunk), out _)));
        Get(9);
        Assert.Equal([0, 1, 2, 9], _started);

        Fail(0);

        Assert.NotNull(Get(0).Outcome.Download);
    }

    [Fact]
    public void A_waiting_reader_displaces_the_furthest_read_ahead()
    {
        foreach (int chunk in Enumerable.Range(0, 3))
        {
            _cache.TryReadAhead(Chunk(chunk), out _);
            Complete(chunk);
        }

        Get(8);
        Get(9);

        Assert.Equal([0, 1, 2, 8, 9], _started);
        Assert.Equal([0, 1], Enumerable.Range(0, 3).Where(chunk => Get(chunk).Value is not null));
    }

    [Fact]
    public void A_buffer_counts_with_its_capacity_and_lives_until_the_cache_and_its_reader_have_released_it()
    {
        SharedBuffer buffer = SharedBuffer.Rent(ChunkBytes);
        Get(0);
        _cache.Complete(Chunk(0).Key, new Downloaded(buffer, default));
        Assert.Same(buffer, Get(0).Value);
        Assert.Equal(buffer.Capacity, _cache.Used);

        Pass(30);
        Assert.Equal((0, ChunkBytes), (_cache.Used, buffer.Memory.Length));
        buffer.Release();
        Assert.Throws<ObjectDisposedException>(() => buffer.Memory);
    }

    [Fact]
    public void A_fault_stays_until_a_retry_succeeds_and_retries_back_off()
    {
        Get(0);
        Fail(0);
        Assert.Equal(PartitionFault.RemoteUnavailable, Get(0).Outcome.Fault);
        Assert.Equal([0], _started);

        Pass(1);
        Assert.Equal(PartitionFault.RemoteUnavailable, Get(0).Outcome.Fault);
        Assert.Equal([0, 0], _started);

        Complete(0);
        Assert.NotNull(Get(0).Value);
    }

    [Fact]
    public void A_chunk_larger_than_the_cache_is_admitted_alone_and_expires()
    {
        Get(0);
        Download large = Chunk(1) with { Length = 9 * ChunkBytes };
        _cache.Get(large, isLastUse: false);
        Complete(0);
        Assert.Equal([0], _started);

        _cache.Get(Chunk(0), isLastUse: true);
        Complete(1);
        Assert.Equal(large.Length, _cache.Used);

        Pass(30);
        Assert.Equal(0, _cache.Used);
    }

    [Fact]
    public void Stopping_ends_every_wait()
    {
        Task[] downloads = [.. Enumerable.Range(0, 6).Select(chunk => Get(chunk).Outcome.Download!)];

        _cache.Stop();
        Complete(0);

        Assert.All(downloads, download => Assert.True(download.IsCompletedSuccessfully));
        Assert.Equal(PartitionFault.RemoteUnavailable, Get(0).Outcome.Fault);
    }

    private Download Chunk(int number) => new(new DownloadKey(_log, Entry, number), ChunkBytes);

    private Downloaded Get(int chunk) => _cache.Get(Chunk(chunk), isLastUse: false);

    private void Complete(int chunk) => _cache.Complete(Chunk(chunk).Key, new Downloaded(chunk, default));

    private void Fail(int chunk) =>
        _cache.Complete(Chunk(chunk).Key, new Downloaded(null, RemoteOutcome.Unavailable("down")));

    private void Pass(int seconds)
    {
        _clock.Seconds += seconds;
        _cache.Expire();
    }

    private sealed class Clock : TimeProvider
    {
        public long Seconds { get; set; }

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => Seconds;
    }

    private sealed class Log : IRemoteLog
    {
        public int WakeUps { get; private set; }

        public PartitionId Id => default;

        public RemoteManifest? Manifest => null;

        public Offset LogStart => Offset.Zero;

        public Offset LocalStart => Offset.Zero;

        public void WakeReaders() => WakeUps++;

        public Task<bool> ConfirmManifestAsync(CancellationToken cancellation) => Task.FromResult(true);
    }
}
