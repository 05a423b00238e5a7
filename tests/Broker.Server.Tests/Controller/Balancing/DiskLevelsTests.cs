using Broker.Metadata;
using Broker.Model;
using Broker.Server.Controller.Balancing;
using Xunit;

namespace Broker.Server.Tests.Controller.Balancing;

public sealed class DiskLevelsTests
{
    /// <summary>Each letter is the rack of one broker. Only the disk of broker 1 is filling.</summary>
    [Theory]
    [InlineData("abbc", 85, false)]
    [InlineData("abbc", 95, true)]
    [InlineData("aabc", 85, true)]
    [InlineData("abcd", 85, true)]
    [InlineData("abc", 85, true)]
    public void New_partitions_give_up_a_rack_only_for_a_disk_that_is_almost_full(
        string racks, int percent, bool isAvoided)
    {
        var address = new HostAndPort("127.0.0.1", 1);
        ClusterImage image = ClusterImage.Empty;
        for (int i = 0; i < racks.Length; i++)
        {
            var id = new BrokerId(i + 1);
            var details = new BrokerRegistered(id, default, default, address, [], $"{racks[i]}", 1, 1);
            image = image with { Brokers = image.Brokers.Add(id, new BrokerRegistration(details, 1, false)) };
        }

        var disks = new DiskLevels(_ => 80);
        disks.Report(new BrokerId(1), percent);
        Assert.Equal(isAvoided, disks.Avoided(image).Contains(new BrokerId(1)));
    }
}
