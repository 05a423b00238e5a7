using Broker.Server.Configuration.Authentication;

namespace Broker.Server.Configuration;

/// <summary>Warns about valid security settings that protect nothing because their feature is off.</summary>
internal static class UnusedSecuritySettings
{
    public static IEnumerable<string> Warnings(BrokerOptions options) => options.Given
        .Where(setting => setting.Value.Length > 0)
        .GroupBy(setting => Reason(options, setting.Key), setting => setting.Key)
        .Where(keys => keys.Key is not null)
        .Select(keys => $"These settings have no effect because {keys.Key}: {string.Join(", ", keys)}.");

    private static string? Reason(BrokerOptions options, string key)
    {
        string? scope = null;
        if (SecuritySettings.MatchOverride(key) is { } scoped)
            (scope, key) = (scoped.Listener, scoped.Setting.Key);
        bool AppliesTo(string name) => scope is null || scope.Equals(name, StringComparison.OrdinalIgnoreCase);

        SecurityOptions security = options.Security;
        ListenerProtocol[] listeners =
            [.. security.Listeners.Where(each => AppliesTo(each.Key)).Select(each => each.Value)];
        bool usesTls = listeners.Any(each => each.Tls is not null)
            || (security.Peers is not null && AppliesTo("peer")) || (security.Http is not null && AppliesTo("http"));
        return key.Split('.') switch
        {
            ["ssl", ..] when !usesTls => "listener.security.protocol.map does not enable TLS",
            ["ssl", "client", "auth"] when scope is null && !listeners.Any(each => each.Mechanisms.Count == 0) =>
                "no listener uses the protocol SSL (for SASL_SSL, add the prefix listener.name.NAME)",
            ["sasl", ..] when !listeners.Any(each => each.Mechanisms.Count > 0) =>
                "listener.security.protocol.map does not enable SASL",
            ["peer", "ssl", "principals"] when security.Peers is null => "security.inter.broker.protocol is not SSL",
            ["peer", "secret", ..] when security.RequiresPeerTls => "brokers authenticate with mutual TLS",
            ["peer", "secret", "migration"] when !security.HasPeerSecret => "no peer secret is set",
            ["super", "users"] or ["allow", "everyone", ..] when !options.Authorization.IsEnabled =>
                "authorizer.class.name is not set",
            _ => null,
        };
    }
}
