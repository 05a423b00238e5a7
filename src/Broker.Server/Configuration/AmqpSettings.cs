using Broker.Model;
using Broker.Server.Configuration.Authentication;
using static Broker.Server.Configuration.SettingRole;

namespace Broker.Server.Configuration;

/// <param name="Bind">Null if AMQP is not served.</param>
/// <param name="IdleTimeout">Zero for none.</param>
internal sealed record AmqpOptions(HostAndPort? Bind = null, int MaxMessageBytes = 0, TimeSpan IdleTimeout = default)
{
    /// <summary>The largest body of an AMQP 0-9-1 message.</summary>
    public int MaxBodyBytes { get; init; }

    /// <summary>The server version that RabbitMQ's clients see; null for the product's own.</summary>
    public string? ReportedVersion { get; init; }
}

/// <summary>The settings of the AMQP listener.</summary>
internal static class AmqpSettings
{
    /// <summary>Its name in <c>listener.name.NAME.KEY</c>, audit lines and metrics.</summary>
    public const string Listener = "amqp";

    private const int RabbitMqMaxBodyBytes = 16 << 20;

    public static readonly SettingTable Table = new();

    private static readonly SettingSection<AmqpOptions> Section =
        new(Table, o => o.Amqp, (o, v) => o with { Amqp = v });

    public static readonly Setting<HostAndPort?> Bind = SettingKind.Address(
        "amqp.bind", "", "The address for [AMQP 1.0](amqp.md) and [0-9-1](rabbitmq.md) clients; empty: disabled.")
        .Declare(Section, (o, v) => o with { Bind = v }, Local);

    public static readonly Setting<string> SecurityProtocol = SettingKind.Choice(
        "amqp.security.protocol", "PLAINTEXT", SecuritySettings.Protocols,
        "TLS and SASL for AMQP. `listener.name.amqp.` prefixes its own security settings.")
        .Declare(Table, Local);

    public static readonly Setting<int> MaxMessageBytes = SettingKind.Integer(
        "amqp.max.message.bytes", 5 << 20, 1024, 64 << 20,
        "The largest AMQP message; if unset, 16 MiB for AMQP 0-9-1. The topic's `max.message.bytes` applies too.")
        .Declare(
            Section, (o, v) => o with { MaxMessageBytes = v, MaxBodyBytes = v }, Local,
            ifUnset: o => o with { MaxBodyBytes = RabbitMqMaxBodyBytes });

    public static readonly Setting<TimeSpan> IdleTimeout = SettingKind.Milliseconds(
        "amqp.idle.timeout.ms", 60_000, 0, int.MaxValue,
        "An AMQP client that sends nothing for this long is disconnected and loses its locks; 0: never.")
        .Declare(Section, (o, v) => o with { IdleTimeout = v }, Local);

    public static readonly Setting<string> ReportedVersion = new Setting<string>(
        "amqp.rabbitmq.version", "", "a version such as 4.2.0, or empty",
        "The server version that AMQP 0-9-1 clients see, for those that require a RabbitMQ release.",
        text => text == "" || (Version.TryParse(text, out Version? parsed) && parsed.Build >= 0) ? text : null)
        .Declare(Section, (o, v) => o with { ReportedVersion = v.Length > 0 ? v : null }, Local);

    public static void Check(BrokerOptions options, SettingErrors errors)
    {
        if (options.Amqp.Bind is not { } bind)
            return;

        if (options.Listeners.Any(each => each.Name.Equals(Listener, StringComparison.OrdinalIgnoreCase)))
            errors.Add(Bind.Key, $"a Kafka listener is named '{Listener}'; rename that listener.");
        if (bind.Port != 0
            && (bind == options.PeerBind || bind == options.HttpBind || options.Listeners.Any(l => l.Bind == bind)))
        {
            errors.Add(Bind.Key, $"another listener also binds {bind}; use a different port.");
        }

        // AMQP must not be a way around the listeners that authenticate.
        if (options.Security.RequiresAuthentication && !options.Security.RequiresLoginOn(Listener))
        {
            errors.Add(SecurityProtocol.Key, "a Kafka listener requires authentication, so AMQP must too; "
                + "set SASL_SSL, or SSL with ssl.client.auth=required.");
        }
    }
}
