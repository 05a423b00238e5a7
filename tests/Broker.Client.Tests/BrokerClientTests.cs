using System.Reflection;
using Xunit;

namespace Broker.Client.Tests;

public sealed class BrokerClientTests
{
    [Fact]
    public void Every_admin_call_is_in_an_interface() => Assert.Empty(
        from part in typeof(BrokerClient).GetProperties()
        let contract = typeof(IBrokerClient).GetProperty(part.Name)!.PropertyType
        from method in part.PropertyType
            .GetMethods(BindingFlags.Public | BindingFlags.Instance | BindingFlags.DeclaredOnly)
            .Except(part.PropertyType.GetInterfaceMap(contract).TargetMethods)
        select $"{contract.Name} lacks {method.Name}");
}
