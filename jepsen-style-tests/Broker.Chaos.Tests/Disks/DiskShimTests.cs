using System.Diagnostics;
using Broker.Chaos.Clusters;
using Broker.Chaos.Disks;
using Xunit;

namespace Broker.Chaos.Tests.Disks;

public sealed class DiskShimTests : IDisposable
{
    private const int DelayMs = 200;

    private readonly string _folder = Directory.CreateTempSubdirectory("flush-delay-").FullName;

    [Fact]
    public async Task Flushes_wait_as_long_as_is_wanted_and_are_counted()
    {
        string library = Path.Combine(_folder, "slow.so");
        Requires.Programs("gcc");
        await DiskShim.BuildAsync(library);
        DiskShim delay = new(Path.Combine(_folder, "disk"));
        delay.Prepare();

        await FlushAsync(library, delay);
        Assert.Equal(0, delay.Delayed);

        delay.DelayFlushes(DelayMs);
        long started = Stopwatch.GetTimestamp();
        await FlushAsync(library, delay);
        Assert.Equal(1, delay.Delayed);
        Assert.True(Stopwatch.GetElapsedTime(started).TotalMilliseconds >= DelayMs);

        delay.DelayFlushes(0);
        await FlushAsync(library, delay);
        Assert.Equal(1, delay.Delayed);
    }

    [Fact]
    public async Task A_hung_flush_blocks_until_released_and_spares_other_directories()
    {
        string library = Path.Combine(_folder, "hang.so");
        Requires.Programs("gcc");
        await DiskShim.BuildAsync(library);
        DiskShim shim = new(Path.Combine(_folder, "disk"));
        shim.Prepare();
        shim.Hang(DiskCalls.Flush);

        Task flush = FlushAsync(library, shim);
        await Deadline.UntilAsync(
            "the flush to block",
            TimeSpan.FromMinutes(1),
            () => Task.FromResult(shim.Blocked == 1),
            TestContext.Current.CancellationToken);
        await FlushAsync(library, shim, "disk.log");
        Assert.False(flush.IsCompleted);

        shim.Hang(DiskCalls.None);
        await flush;
        Assert.Equal(1, shim.Blocked);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private Task FlushAsync(string library, DiskShim delay, string file = "disk/data") => Tool.RunAsync(
        "env",
        [
            $"LD_PRELOAD={library}", .. delay.Variables,
            "dd", "if=/dev/zero", $"of={_folder}/{file}", "bs=1", "count=1", "conv=fdatasync",
        ]);
}
