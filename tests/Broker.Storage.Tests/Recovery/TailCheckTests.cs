using Broker.Model;
using Broker.Simulation.Disks;
using Broker.Storage.Tests.Logs;
using Xunit;

namespace Broker.Storage.Tests.Recovery;

/// <summary>Four acknowledged entries lie beyond every flush mark when the broker crashes.</summary>
public sealed class TailCheckTests
{
    private const string LogFile = "/data/log/00000000000000000001.log";
    private const int Payload = 20;
    private const int Frame = EntryFrame.HeaderSize + Payload;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_flip_in_any_byte_is_noticed_and_the_bound_covers_the_loss(bool lostPower)
    {
        SimulatedFileSystem crashed = Crashed(lostPower);
        for (int at = 0; at < EndOf(4); at++)
        {
            SimulatedFileSystem disk = crashed.Present();
            disk.FlipBit(LogFile, at, at % 8);

            RecoveryReport report = Recover(disk);
            Assert.True(report is { HasUncertainTail: true, TailBound: null or { Value: 4 } }, $"{at}: {report}");
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public void Truncation_at_a_frame_boundary_is_noticed_after_a_process_crash(int kept)
    {
        SimulatedFileSystem disk = Crashed(lostPower: false);
        disk.CutOff(LogFile, EndOf(kept));

        Assert.True(Recover(disk) is { HasUncertainTail: true, TailBound.Value: 4 });
        Assert.True(Recover(disk) is { HasUncertainTail: true, TailBound: null });
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_intact_log_is_certain(bool lostPower) => Assert.False(Recover(Crashed(lostPower)).HasUncertainTail);

    [Fact]
    public void Power_loss_at_any_step_of_recovery_does_not_hide_the_cut()
    {
        bool finished = false;
        for (int step = 1; !finished; step++)
        {
            SimulatedFileSystem disk = Crashed(lostPower: true);
            disk.FlipBit(LogFile, EndOf(4) - 1, 0);
            disk.CrashAt = disk.Operations + step;
            finished = Record.Exception(() => Recover(disk)) is not DiskCrashedException;

            Assert.True(Recover(disk.Durable()).HasUncertainTail, $"step {step}");
        }
    }

    [Fact]
    public void Catching_up_ends_the_uncertainty()
    {
        SimulatedFileSystem disk = Crashed(lostPower: false);
        disk.FlipBit(LogFile, EndOf(4) - 1, 0);
        using (var bench = new LogBench(disk, "/data"))
        {
            Assert.Single(bench.Log.Recovery.SetAside);
            bench.Log.Healed();
            bench.Journal.Flush();
        }

        Assert.False(Recover(disk).HasUncertainTail);
    }

    private static int EndOf(int entry) => SegmentHeader.FixedSize + (entry * Frame);

    private static RecoveryReport Recover(SimulatedFileSystem disk)
    {
        using var bench = new LogBench(disk, "/data");
        return bench.Log.Recovery;
    }

    private static SimulatedFileSystem Crashed(bool lostPower)
    {
        var disk = new SimulatedFileSystem(new Random(1));
        disk.CreateDirectory("/data");
        using var bench = new LogBench(disk, "/data");
        bench.Journal.RecordVote(LogBench.Group, new Term(1), BrokerId.None);
        if (lostPower)
            bench.Journal.RecordPowerLoss();
        bench.Journal.Flush();
        disk.FlushFileSystem("/data");
        for (int i = 0; i < 4; i++)
            bench.Append(EntryKind.Data, 1, Payload);
        bench.Log.RecordProgress(bench.Round().LastIndex);
        return lostPower ? disk.Durable() : disk.Present();
    }
}
