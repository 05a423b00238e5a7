using Xunit;

namespace Broker.Client.Tests;

public sealed class BrokerClientTests
{
    [Fact]
    public void Every_area_of_the_client_is_in_its_interface() => Assert.Equal(
        typeof(BrokerClient).GetProperties().Select(area => (area.Name, area.PropertyType)).ToHashSet(),
        typeof(IBrokerClient).GetProperties().Select(area => (area.Name, area.PropertyType)).ToHashSet());
}
