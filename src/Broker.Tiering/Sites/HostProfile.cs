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
        entrance.StartsWith(JaasUser, StringComparison.Ordinal) ? "a user in sasl.jaas.config" : entrance;

    private static IEnumerable<string> EntrancesOf(BrokerOptions options)
    {
        foreach (ListenerOptions listener in options.Listeners)
        {
            ListenerProtocol? protocol = options.Security.Listeners.GetValueOrDefault(listener.Name);
            string transport = protocol?.Tls is not { } tls ? "a listener without TLS"
                : tls.ClientAuth == ClientAuth.Required ? "a listener with TLS and client certificates"
                : "a listener with TLS";
            if (protocol is not { Mechanisms.Count: > 0 })
                yield return $"{transport}, and no SASL";
            foreach (string mechanism in protocol?.Mechanisms ?? [])
                yield return $"{transport}, and {mechanism}";
        }

        // Unlike the other users, these are not in the metadata.
        foreach (string user in options.Security.JaasUsers?.Keys ?? [])
            yield return JaasUser + user;
    }
}
