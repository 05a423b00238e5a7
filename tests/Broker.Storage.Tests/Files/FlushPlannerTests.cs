using Broker.Simulation.Disks;
using Xunit;

namespace Broker.Storage.Tests.Files;

public sealed class FlushPlannerTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Each_file_is_asked_for_its_error_only_where_syncfs_hides_it(bool hidesErrors)
    {
        var disk = new SimulatedFileSystem(new Random(1)) { HidesWriteErrors = hidesErrors };
        var planner = new FlushPlanner(disk, "/");
        for (int i = 0; i <= FlushPlanner.MostFlushedSingly; i++)
            planner.Add(disk.Open($"/{i}.log", FileMode.CreateNew));
        (disk.FailingFlushes, disk.FailingPath) = (1, "/17.log");

        Assert.Equal(hidesErrors ? typeof(FlushFailedException) : null, Record.Exception(planner.Flush)?.GetType());
    }
}
