using System.Reflection;
using Broker.Server.Configuration;
using Xunit;

namespace Broker.Server.Tests.Configuration;

public sealed class SettingsTests
{
    private static readonly IReadOnlyList<SettingDefinition> Documented =
        [.. Settings.All, .. ListenerSettings.Patterns];

    [Fact]
    public void Every_definition_is_declared_in_a_table_that_is_listed()
    {
        object?[] values =
        [
            .. from type in typeof(Settings).Assembly.GetTypes()
               where type.Namespace?.StartsWith(typeof(Settings).Namespace!, StringComparison.Ordinal) == true
               where !type.ContainsGenericParameters
               from member in type.GetFields(BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic)
               select member.GetValue(null),
        ];

        Assert.Empty(values.OfType<SettingTable>().SelectMany(each => each.Declarations).Except(Settings.Declarations));
        Assert.Equal(
            ["broker.maintenance", "inherited.settings", "leader.racks", "listener.name.NAME.max.connections"],
            values.OfType<SettingDefinition>().Except(Settings.All).Select(each => each.Key).Order());
    }

    [Fact]
    public void Every_default_is_a_value_that_is_allowed() =>
        Assert.All(
            Documented, setting => Assert.True(setting.Default is null || setting.Read(setting.Default) is not null));
}
