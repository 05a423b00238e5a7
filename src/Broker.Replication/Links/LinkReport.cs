using System.Buffers;
using System.Collections.Immutable;
using Broker.Model;
using MessagePack;

namespace Broker.Replication;

/// <summary>What a broker reports of its links: the request and the response of the Links call.</summary>
/// <param name="IsImpaired">See <see cref="PeerTopology.IsImpaired"/>.</param>
/// <param name="TwoWay">The peers with which both connections work.</param>
/// <param name="Hops">The peers that the broker can call, and over how many links.</param>
internal sealed record LinkReport(
    ProcessIncarnation Process,
    bool IsImpaired,
    ImmutableSortedSet<BrokerId> TwoWay,
    ImmutableSortedDictionary<BrokerId, int> Hops)
{
    private static readonly PeerCodec<LinkReport> Codec = new(report => report.Encode(), Decode);

    public static readonly PeerCall<LinkReport, LinkReport> Call = new(PeerMethods.Links, Codec, Codec)
    {
        Path = PeerCallPath.Direct,
    };

    /// <summary>Ignores trailing fields that a later version adds.</summary>
    private static LinkReport Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new MessagePackReader(bytes);
        var process = new ProcessIncarnation(reader.ReadGuid());
        bool isImpaired = reader.ReadBoolean();
        var twoWay = ImmutableSortedSet.CreateBuilder<BrokerId>();
        for (int left = reader.ReadArrayHeader(); left > 0; left--)
            twoWay.Add(new BrokerId(reader.ReadInt32()));
        var hops = ImmutableSortedDictionary.CreateBuilder<BrokerId, int>();
        for (int left = reader.ReadMapHeader(); left > 0; left--)
            hops[new BrokerId(reader.ReadInt32())] = reader.ReadInt32();
        return new LinkReport(process, isImpaired, twoWay.ToImmutable(), hops.ToImmutable());
    }

    private ReadOnlyMemory<byte> Encode()
    {
        var bytes = new ArrayBufferWriter<byte>();
        var writer = new MessagePackWriter(bytes);
        writer.WriteGuid(Process.Value);
        writer.Write(IsImpaired);
        writer.WriteArrayHeader(TwoWay.Count);
        foreach (BrokerId peer in TwoWay)
            writer.Write(peer.Value);
        writer.WriteMapHeader(Hops.Count);
        foreach ((BrokerId peer, int hops) in Hops)
        {
            writer.Write(peer.Value);
            writer.Write(hops);
        }

        writer.Flush();
        return bytes.WrittenMemory;
    }
}
