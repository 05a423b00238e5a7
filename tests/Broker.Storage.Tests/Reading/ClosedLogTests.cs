using Broker.Model;
using Broker.Simulation.Disks;
using Broker.Storage.Tests.Logs;
using Xunit;

namespace Broker.Storage.Tests.Reading;

/// <summary>A reader's thread runs after the replica has closed its log, with three entries unwritten.</summary>
public sealed class ClosedLogTests
{
    [Theory]
    [InlineData(0, 1)]
    [InlineData(5, 1)]
    [InlineData(5, 7)]
    public async Task A_read_fails_and_opens_no_file(int written, int from)
    {
        var disk = new SimulatedFileSystem(new Random(1));
        disk.CreateDirectory("/data");
        using var bench = new LogBench(disk, "/data", LogOptions.Default);
        for (int i = 0; i < written + 3; i++)
        {
            bench.Append(EntryKind.Data, 1, 100);
            if (i < written)
                bench.Round();
        }

        bench.Log.Dispose();

        using var slices = new LogSlices();
        CancellationToken token = TestContext.Current.CancellationToken;
        Task<ReadOutcome> read = Task.Run(
            () => bench.Log.ReadBatches(new Offset(from), new Offset(from + 1), 1000, true, slices), token);
        Assert.Equal(ReadOutcome.Closed, await read.WaitAsync(TimeSpan.FromSeconds(30), token));
        Assert.Equal(0, bench.Resources.OpenFiles.Count);
        Assert.Null(bench.Log.Damage);
    }
}
