using Broker.Server.Configuration;
using Broker.Server.Configuration.Authentication;
using Xunit;

namespace Broker.Server.Tests.Configuration;

public sealed class SettingsTests
{
    private static readonly IReadOnlyList<SettingDefinition> Documented =
        [.. Settings.All, .. ListenerSettings.Patterns];

    [Fact]
    public void Every_definition_is_in_the_list() =>
        Assert.Equal(
            typeof(Settings).GetFields().Where(field => typeof(SettingDefinition).IsAssignableFrom(field.FieldType))
                .Select(field => (SettingDefinition)field.GetValue(null)!)
                .Concat(MonitoringSettings.All).Concat(ShareSettings.All).Concat(HttpApiSettings.All)
                .Concat(RemoteStorageSettings.All).Concat(StreamsSettings.All)
                .Concat(TopicDefaultSetting.All).Concat(SettingAlias.All).Concat(AuthorizationSettings.All)
                .Concat(RemoteLogSettings.All).Concat(BackupSettings.All).Concat(SiteSettings.All)
                .Concat(BalancerSettings.All).Concat(ThreadSettings.All).Concat(AmqpSettings.All)
                .Concat(SchemaRegistrySettings.All).Concat(LegacySettings.All)
                .Concat(SecuritySettings.All).Concat(BudgetSettings.All)
                .Select(setting => setting.Key).Order(StringComparer.Ordinal),
            Settings.All.Select(setting => setting.Key).Order(StringComparer.Ordinal));

    [Fact]
    public void Every_default_is_a_value_that_is_allowed() =>
        Assert.All(
            Documented, setting => Assert.True(setting.Default is null || setting.Read(setting.Default) is not null));
}
