using Broker.Model;
using Broker.Storage.Tests.Logs;
using Xunit;

namespace Broker.Storage.Tests.Files;

public sealed class DirectAppendTests : IDisposable
{
    private const int Large = 1 << 20;

    private readonly PosixFileSystem _files = new();
    private readonly string _root = Directory.CreateTempSubdirectory("broker-storage-").FullName;

    public void Dispose()
    {
        _files.Dispose();
        Directory.Delete(_root, recursive: true);
    }

    [Theory]
    [InlineData("nothing")]
    [InlineData("open")]
    [InlineData("write")]
    public void Appends_of_any_size_and_alignment_read_back_whatever_the_file_system_refuses(string refused)
    {
        SkipWithoutDirectIo();
        using var file = (PosixFile)_files.Open(Path.Combine(_root, "file"), FileMode.CreateNew);
        if (refused != "nothing")
            file.OpenDirect = refused == "open" ? _ => -1 : Libc.OpenDirectForReading;
        var random = new Random(1);
        byte[] bytes = new byte[16 << 20], read = new byte[bytes.Length];
        random.NextBytes(bytes);
        int length = 0;
        foreach (int size in (int[])[1, 100_000, 2399, 4096, 2 << 20, 4095, 4098, (5 << 20) + 7, 0, 3, 300_000])
        {
            int cut = random.Next(size + 1);
            file.AppendDirect([bytes.AsMemory(length, cut), default, bytes.AsMemory(length + cut, size - cut)], length);
            length += size;
            Assert.True(read.AsSpan(0, file.Read(read, 0)).SequenceEqual(bytes.AsSpan(0, length)));
        }

        file.Flush();
        file.DropCacheBehind(0, bytes.Length);
        Assert.True(read.AsSpan(0, file.Read(read, 0)).SequenceEqual(bytes.AsSpan(0, length)));
    }

    [Theory]
    [InlineData(65, false)]
    [InlineData(70, true)]
    public void Memory_pressure_sends_appends_through_the_page_cache(int percent, bool isCached)
    {
        const long Heap = 1L << 30;
        SkipWithoutDirectIo();
        using var file = (PosixFile)_files.Open(Path.Combine(_root, "file"), FileMode.CreateNew);
        file.Pressure = new();
        file.Pressure.Sample(Heap, Heap / 100 * percent, Heap / 100 * percent, TimeSpan.Zero);

        file.AppendDirect([new byte[Large]], 0);

        Assert.Equal((Large, isCached), (file.Length, file.IsCached(0, 1)));
    }

    [Theory]
    [InlineData("nobody", Large, false)]
    [InlineData("nobody", 100_000, true)]
    [InlineData("consumer", Large, false)]
    [InlineData("lagging consumer", Large, true)]
    [InlineData("upload", Large, true)]
    public void A_large_append_bypasses_the_page_cache_unless_a_reader_lags(string reader, int bytes, bool isCached)
    {
        SkipWithoutDirectIo();
        using var bench = new LogBench(_files, _root);
        using var slices = new LogSlices { Budget = new MemoryBudget(long.MaxValue) };
        bench.Log.AllowsDirectWrites = true;
        bench.Append(EntryKind.Data, 1, 10);
        bench.Append(EntryKind.Data, 1, 10);
        bench.Round();
        bench.Resources.TailCache.Expire();
        bench.Resources.TailCache.Expire();
        if (reader is "consumer" or "lagging consumer")
            bench.Log.ReadBatches(Offset.Zero, new Offset(reader == "consumer" ? 2 : 1), Large, true, slices);
        if (reader == "upload")
            bench.Log.ReadDataFrames(Offset.Zero, new Offset(1), Large, true, slices);

        bench.Append(EntryKind.Data, 1, bytes);
        bench.Log.WritePending();

        using IFile file = _files.Open(Directory.GetFiles(bench.LogPath, "*.log").Single(), FileMode.Open);
        Assert.Equal(isCached, file.IsCached(bytes / 2, bytes));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_append_that_lost_a_partial_page_in_a_power_loss_is_cut(bool losesFirst)
    {
        var bench = new LogBench(_files, _root);
        bench.Log.AllowsDirectWrites = true;
        bench.Append(EntryKind.Data, 1, Large);
        bench.Round();
        using IFile file = _files.Open(Directory.GetFiles(bench.LogPath, "*.log").Single(), FileMode.Open);
        long flushed = file.Length;
        bench.Append(EntryKind.Data, 1, Large);
        bench.Append(EntryKind.Data, 1, Large);
        bench.Log.WritePending();

        if (losesFirst)
            file.Write(new byte[-flushed & 4095], flushed);
        else
            file.SetLength(file.Length & ~4095);

        using LogBench recovered = bench.Reopen();
        Assert.Null(recovered.Log.Damage);
        Assert.Equal(losesFirst ? 1 : 2, recovered.Log.LastIndex.Value);
    }

    private void SkipWithoutDirectIo()
    {
        using IFile probe = _files.Open(Path.Combine(_root, "probe"), FileMode.CreateNew);
        probe.Write(new byte[4096], 0);
        probe.Flush();
        probe.DropCacheBehind(0, Large);
        Assert.SkipUnless(_files.SupportsDirectReads && !probe.IsCached(0, 1), "needs huge pages and a disk");
    }
}
