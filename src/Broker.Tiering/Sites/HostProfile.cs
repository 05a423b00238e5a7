using System.Collections.Immutable;
using Broker.Model;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Authentication;
using Broker.Tiering.Backups;
using Broker.Tiering.Restoring;

namespace Broker.Tiering.Sites;

/// <summary>The part of a <see cref="HostReport"/> from which others check a host, instead of trusting it.</summary>
/// <param name="Host">Of a leader: the effective settings of its cluster.</param>
/// <param name="Entrances">The ways for a client to connect and log in, as phrases.</param>
internal sealed record HostProfile(RestoreHost Host, ImmutableArray<string> Entrances, TimeSpan BackupInterval)
{
    private const string JaasUser = "the JAAS user ";
    private const string BootstrapUser = "the bootstrap user ";

    /// <summary>Where a standby responds to link tests; empty if it does not.</summary>
    public string PeerAddress { get; init; } = "";

    /// <summary>The hosts of its site to which a standby's last link test succeeded.</summary>
    public ImmutableArray<BrokerId> Reached { get; init; } = [];

    /// <summary>The kinds of problem that its certificates have.</summary>
    public ImmutableArray<string> CertificateDefects { get; init; } = [];

    /// <summary>Why a standby cannot reach its own advertised client addresses; otherwise empty.</summary>
    public string ListenerProblem { get; init; } = "";

    public static HostProfile Of(BrokerOptions options) => new(
        RestoreHost.Of(options), [.. EntrancesOf(options).Distinct().Order(StringComparer.Ordinal)],
        options.Backup.Interval);

    public static HostProfile Read(BinaryReader reader) => new(
        RestoreHost.Read(reader), reader.ReadList(reader.ReadString), TimeSpan.FromMilliseconds(reader.ReadInt64()))
    {
        PeerAddress = reader.ReadString(),
        Reached = reader.ReadBrokers(),
        CertificateDefects = reader.ReadList(reader.ReadString),
        ListenerProblem = reader.ReadString(),
    };

    public void Write(BinaryWriter writer)
    {
        Host.Write(writer);
        writer.WriteList(Entrances, writer.Write);
        writer.Write((long)BackupInterval.TotalMilliseconds);
        writer.Write(PeerAddress);
        writer.WriteBrokers(Reached);
        writer.WriteList(CertificateDefects, writer.Write);
        writer.Write(ListenerProblem);
    }

    /// <summary>An entrance as health may show it, to users who must not see principals.</summary>
    public static string Redact(string entrance) =>
        entrance.StartsWith(JaasUser, StringComparison.Ordinal) ? "a user in sasl.jaas.config"
        : entrance.StartsWith(BootstrapUser, StringComparison.Ordinal) ? "the user in sasl.bootstrap.user"
        : entrance;

    private static IEnumerable<string> EntrancesOf(BrokerOptions options)
    {
        // Kafka listeners are interchangeable, but each of the others serves a protocol of its own.
        string[] kafka = [.. options.Listeners.Select(each => each.Name)];
        foreach (string name in kafka.Union(options.Security.Listeners.Keys))
        {
            ListenerProtocol? protocol = options.Security.Listeners.GetValueOrDefault(name);
            if (!kafka.Contains(name) && protocol is { Tls: null, Mechanisms.Count: 0 })
                continue;
            string listener = kafka.Contains(name) ? "a listener" : $"the listener '{name}'";
            string transport = protocol?.Tls is not { } tls ? $"{listener} without TLS"
                : tls.ClientAuth == ClientAuth.Required ? $"{listener} with TLS and client certificates"
                : $"{listener} with TLS";
            if (protocol is not { Mechanisms.Count: > 0 })
                yield return $"{transport}, and no SASL";
            foreach (string mechanism in protocol?.Mechanisms ?? [])
                yield return $"{transport}, and {mechanism}";
        }

        // Unlike the other users, these are not in the metadata.
        foreach (string user in options.Security.JaasUsers?.Keys ?? [])
            yield return JaasUser + user;
        if (options.Security.BootstrapUser is { } bootstrap)
            yield return BootstrapUser + bootstrap;
    }
}
