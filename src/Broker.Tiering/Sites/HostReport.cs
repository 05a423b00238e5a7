using System.Collections.Immutable;
using Broker.Model;
using Broker.Server.Configuration;
using Broker.Tiering.Backups;

namespace Broker.Tiering.Sites;

/// <summary>The numbers are stored.</summary>
internal enum HostRole : byte
{
    /// <summary>The metadata leader of the active site, which reports for all its brokers.</summary>
    Leader = 0,
    Standby = 1,

    /// <summary>It keeps the records that a failover has lost, and cannot take over.</summary>
    Retired = 2,
}

/// <summary>What a host writes to the store every few seconds, because the sites have no connection.</summary>
/// <param name="Brokers">Those that get replicas in a promotion; ascending, like <paramref name="Voters"/>.</param>
/// <param name="Features">What clients would miss at a site without it.</param>
internal sealed record HostReport(
    string Site, BrokerId Broker, HostRole Role, string Version, ImmutableArray<BrokerId> Brokers,
    ImmutableArray<BrokerId> Voters, ImmutableArray<string> Features)
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    /// <summary>A host whose report has not changed for this long counts as stopped.</summary>
    public static readonly TimeSpan Timeout = 3 * Interval;

    /// <summary>The time of a standby's newest backup point, or null. Of a leader: the cluster time.</summary>
    public DateTimeOffset? Staged { get; init; }

    /// <summary>Why it could not take over at once; null if it could.</summary>
    public string? Problem { get; init; }

    /// <summary>Set for some problems. It is stored after the nonce.</summary>
    public RefusalReason? Reason { get => field ?? UntypedErrors.CauseOf(Problem)?.Reason; init; }

    /// <summary>Null from a 1.3.0 host, and in place of a report that cannot be read.</summary>
    public HostProfile? Profile { get; init; }

    /// <summary>Differs in each report. It is stored after the profile, where release 1.4.0 stops reading.</summary>
    public long? Nonce { get; init; }

    /// <summary>For how long the reader has seen no other report of this host. Not stored.</summary>
    public TimeSpan Silence { get; init; }

    /// <summary>Whether the reader has seen an earlier report of this host. Not stored.</summary>
    public bool HasChanged { get; init; }

    public bool IsCurrent => Silence < Timeout;

    public static HostReport Of(BrokerOptions options, HostRole role)
    {
        ImmutableArray<BrokerId> voters = [.. options.MetadataVoters.Select(voter => voter.Id).Order()];
        (string Name, bool IsOn)[] features =
        [
            ("authentication", options.Security.RequiresAuthentication),
            ("an authorizer", options.Authorization.IsEnabled),
            ("amqp.bind", options.Amqp.Bind is not null),
            ("schema.registry.bind", options.SchemaRegistry.Bind is not null),
            ("the HTTP API", options is { HttpBind: not null, ServesHttpApi: true }),
        ];
        return new(
            options.Site.Name!, options.Id, role, ProductVersion.Build, [.. voters.Union(options.Site.Brokers).Order()],
            voters, [.. features.Where(each => each.IsOn).Select(each => each.Name)]);
    }

    /// <summary>Null if the bytes are corrupt.</summary>
    public static HostReport? Decode(byte[] bytes, string name)
    {
        using BinaryReader? reader = BinaryFields.Unseal(bytes, name);
        return reader is null ? null : new(
            reader.ReadString(), new(reader.ReadInt32()), (HostRole)reader.ReadByte(), reader.ReadString(),
            reader.ReadBrokers(), reader.ReadBrokers(), reader.ReadList(reader.ReadString))
        {
            Staged = reader.ReadTime() is var time && time != DateTimeOffset.UnixEpoch ? time : null,
            Problem = reader.ReadString() is { Length: > 0 } problem ? problem : null,
            Profile = reader.HasMore() ? HostProfile.Read(reader) : null,
            Nonce = reader.HasMore() ? reader.ReadInt64() : null,
            Reason = reader.HasMore() ? (RefusalReason)reader.ReadInt16() : null,
        };
    }

    public byte[] Encode() => BinaryFields.Seal(writer =>
    {
        writer.Write(Site);
        writer.Write(Broker.Value);
        writer.Write((byte)Role);
        writer.Write(Version);
        writer.WriteBrokers(Brokers);
        writer.WriteBrokers(Voters);
        writer.WriteList(Features, writer.Write);
        writer.WriteTime(Staged ?? DateTimeOffset.UnixEpoch);
        writer.Write(Problem ?? "");
        Profile?.Write(writer);
        if (Profile is null || Nonce is not { } nonce)
            return;
        writer.Write(nonce);
        if (Reason is { } reason)
            writer.Write((short)reason);
    });
}

/// <summary>Why a host could not take over at once.</summary>
internal sealed record HostProblem(string Text, RefusalReason? Reason = null);
