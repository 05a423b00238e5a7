using Broker.Model;
using Broker.Storage.Tests.Journal;
using Xunit;

namespace Broker.Storage.Tests.Logs;

public sealed class RecreatedSegmentTests
{
    [Fact]
    public void A_read_during_deletion_does_not_send_later_writes_to_the_deleted_file()
    {
        using var bench = new JournalBench();
        TimestampHit? hit = null;

        // The log has dropped its handles, and the files are about to be deleted.
        bench.Disk.BeforeOperation = (_, _) =>
        {
            bench.Disk.BeforeOperation = null;
            hit = bench.Logs[0].FindByTimestamp(-1, Offset.Zero, new Offset(1));
        };
        bench.Recreate(0);
        Assert.NotNull(hit);
        bench.Round(100);

        bench.AssertSurvivesPowerLoss();
    }
}
