using System.Runtime.InteropServices;
using Broker.Model;
using Broker.Storage.Tests.Logs;
using Xunit;

namespace Broker.Storage.Tests.Reading;

/// <summary>Large reads of real files that are not in the page cache.</summary>
public sealed class DirectReadTests : IDisposable
{
    private const int Batches = 60;
    private const int BatchBytes = 200_001;

    private readonly PosixFileSystem _files = new();
    private readonly string _root = Directory.CreateTempSubdirectory("broker-storage-").FullName;
    private readonly LogSlices _slices = new() { Budget = new MemoryBudget(long.MaxValue) };
    private readonly LogBench _bench;
    private readonly string _path;

    public DirectReadTests()
    {
        var written = new LogBench(_files, _root);
        for (int i = 0; i < Batches; i++)
            written.Append(EntryKind.Data, 1, BatchBytes);
        written.Round();
        _bench = written.Reopen();
        _path = Directory.GetFiles(_bench.LogPath, "*.log").Single();
        Change(static _ => { });
    }

    public void Dispose()
    {
        _slices.Dispose();
        _bench.Dispose();
        _files.Dispose();
        Directory.Delete(_root, recursive: true);
    }

    [Fact]
    public void A_sequential_consumer_reads_into_huge_pages_which_are_freed_afterwards()
    {
        using IFile file = _files.Open(_path, FileMode.Open);
        Assert.SkipUnless(_files.SupportsDirectReads && !file.IsCached(0, file.Length), "needs huge pages and a disk");

        (_, int next) = ReadFrom(0, 1);
        Assert.False(file.IsCached(BatchBytes, 2 * BatchBytes));
        Assert.Equal(0, _bench.Resources.ReadAhead.Budget.Used);
        Assert.Equal((ReadOutcome.Ok, Batches), ReadFrom(next, Batches));
        Assert.Equal(1, _bench.Resources.ReadAhead.Pages.Slabs);

        _slices.Clear();
        _bench.Resources.ReleaseUnused();
        _bench.Resources.ReleaseUnused();
        Assert.Equal((0, 0), (_bench.Resources.ReadAhead.Pages.Slabs, _bench.Resources.ReadAhead.Budget.Used));
    }

    [Fact]
    public void Pages_that_the_kernel_read_ahead_do_not_draw_a_consumer_into_the_page_cache()
    {
        using IFile file = _files.Open(_path, FileMode.Open);
        (_, int next) = ReadFrom(0, 1);
        file.Read(new byte[4 << 20], 0);
        Assert.SkipUnless(
            _files.SupportsDirectReads && !file.IsCached(file.Length - BatchBytes, file.Length),
            "needs huge pages and a disk");

        Assert.Equal(ReadOutcome.Ok, ReadFrom(next, next + 1).Outcome);

        Assert.True(MemoryMarshal.TryGetArray(_slices.Pieces[0], out ArraySegment<byte> batch));
        Assert.NotNull(SharedBuffer.FindSpliceable(batch));
    }

    [Theory]
    [InlineData(30 * BatchBytes)]
    [InlineData(4096)]
    [InlineData(0)]
    public void A_file_that_is_truncated_under_a_reader_quarantines_the_log(int length)
    {
        (_, int next) = ReadFrom(0, 15);
        using var held = new LogSlices { Budget = _slices.Budget };
        _slices.MoveTo(held);

        Change(file => file.SetLength(length));

        (ReadOutcome outcome, int end) = ReadFrom(next, Batches);
        Assert.Equal(ReadOutcome.Damaged, outcome);
        Assert.InRange(end, next, 30);
        Assert.NotNull(_bench.Log.Damage);
        Check(held);
    }

    [Fact]
    public void A_corrupt_batch_is_not_served()
    {
        Change(file => file.Write([0xFF], (40 * BatchBytes) + (BatchBytes / 2)));
        Assert.Equal((ReadOutcome.Damaged, 40), ReadFrom(0, Batches));
        Assert.NotNull(_bench.Log.Damage);
    }

    private static void Check(LogSlices slices)
    {
        Assert.Equal(slices.NextOffset - slices.FirstOffset, slices.Pieces.Count);
        for (int i = 0; i < slices.Pieces.Count; i++)
            Assert.Equal(BatchBytes, slices.Pieces[i].Span.Count((byte)(slices.FirstOffset.Value + i + 2)));
    }

    private void Change(Action<IFile> change)
    {
        using IFile file = _files.Open(_path, FileMode.Open);
        change(file);
        file.FlushWithMetadata();
        file.DropCacheBehind(0, 1 << 30);
    }

    /// <summary>Returns the outcome of the last read, and the offset after the last batch.</summary>
    private (ReadOutcome Outcome, int Next) ReadFrom(int next, int until)
    {
        while (next < until)
        {
            ReadOutcome outcome = _bench.Log.ReadBatches(new Offset(next), new Offset(Batches), 1 << 20, true, _slices);
            if (outcome is not ReadOutcome.Ok)
                return (outcome, next);
            Assert.Equal(new Offset(next), _slices.FirstOffset);
            Check(_slices);
            next = (int)_slices.NextOffset.Value;
            _slices.ReadAhead?.Run();
        }

        return (ReadOutcome.Ok, next);
    }
}
