using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using MessagePack;

namespace Broker.MetadataQuorum;

/// <summary>Encodes the messages about voter membership. Readers ignore extra values at the end.</summary>
internal static class VoterCodec
{
    public static byte[] Question(VoterList known) => PeerCodec.Write(2, (ref MessagePackWriter writer) =>
    {
        writer.Write((int)QuorumRequest.LocalVoter);
        WriteRoll(ref writer, known);
    });

    public static VoterList ReadQuestion(ReadOnlyMemory<byte> bytes)
    {
        var reader = new MessagePackReader(bytes);
        Begin(ref reader, 2);
        return ReadRoll(ref reader);
    }

    public static byte[] Report(MemberReport report) => PeerCodec.Write(9, (ref MessagePackWriter writer) =>
    {
        writer.Write(report.Votes);
        writer.Write(report.LogEnd);
        PeerCodec.WriteGuid(ref writer, report.Incarnation.Value);
        PeerCodec.WriteLeadership(ref writer, report.Leadership);
        WriteRoll(ref writer, report.Roll);
        writer.Write(report.Term);
        writer.Write(report.IsImpaired);
        writer.WriteArrayHeader(report.Reached?.Count ?? 0);
        foreach (BrokerId voter in report.Reached ?? [])
        {
            writer.Write(voter.Value);
        }
    });

    public static MemberReport ReadReport(ReadOnlyMemory<byte> bytes)
    {
        var reader = new MessagePackReader(bytes);
        PeerCodec.Expect(ref reader, 9);
        return new MemberReport(
            reader.ReadBoolean(),
            reader.ReadInt64(),
            new Incarnation(PeerCodec.ReadGuid(ref reader)),
            new MetadataLeadership(new BrokerId(reader.ReadInt32()), reader.ReadInt64()),
            ReadRoll(ref reader))
        {
            Term = reader.ReadInt64(),
            IsImpaired = reader.ReadBoolean(),
            Reached = ReadBrokers(ref reader, reader.ReadArrayHeader()),
        };
    }

    public static byte[] Offer(VoterOffer offer) => PeerCodec.Write(5, (ref MessagePackWriter writer) =>
    {
        writer.Write((int)QuorumRequest.Offer);
        PeerCodec.WriteGuid(ref writer, offer.Cluster.Value);
        writer.Write(offer.Leader.Value);
        writer.Write(offer.Term);
        WriteRoll(ref writer, offer.Roll);
    });

    public static VoterOffer ReadOffer(ReadOnlyMemory<byte> bytes)
    {
        var reader = new MessagePackReader(bytes);
        Begin(ref reader, 5);
        return new VoterOffer(
            new ClusterId(PeerCodec.ReadGuid(ref reader)),
            new BrokerId(reader.ReadInt32()),
            reader.ReadInt64(),
            ReadRoll(ref reader));
    }

    /// <summary>The response to an offer: the reason for a refusal, or null if it is accepted.</summary>
    public static byte[] Taken(string? refusal) =>
        PeerCodec.Write(1, (ref MessagePackWriter writer) => writer.Write(refusal));

    public static string? ReadTaken(ReadOnlyMemory<byte> bytes)
    {
        var reader = new MessagePackReader(bytes);
        PeerCodec.Expect(ref reader, 1);
        return reader.ReadString();
    }

    public static byte[] Change(VoterChange change) => PeerCodec.Write(3, (ref MessagePackWriter writer) =>
    {
        writer.Write((int)QuorumRequest.Change);
        writer.Write(change.Adds);
        writer.Write(change.Broker.Value);
    });

    public static VoterChange ReadChange(ReadOnlyMemory<byte> bytes)
    {
        var reader = new MessagePackReader(bytes);
        Begin(ref reader, 3);
        return new VoterChange(reader.ReadBoolean(), new BrokerId(reader.ReadInt32()));
    }

    public static byte[] Outcome(VoterOutcome outcome) => PeerCodec.Write(2, (ref MessagePackWriter writer) =>
    {
        writer.Write((int)outcome.Status);
        writer.Write(outcome.Message);
    });

    public static VoterOutcome ReadOutcome(ReadOnlyMemory<byte> bytes)
    {
        var reader = new MessagePackReader(bytes);
        PeerCodec.Expect(ref reader, 2);
        return new VoterOutcome((VoterStatus)reader.ReadInt32(), reader.ReadString() ?? "");
    }

    private static void Begin(ref MessagePackReader reader, int values)
    {
        PeerCodec.Expect(ref reader, values);
        reader.ReadInt32();
    }

    private static void WriteRoll(ref MessagePackWriter writer, VoterList roll)
    {
        writer.WriteArrayHeader(roll.Voters.Count + 1);
        writer.Write(roll.Version);
        foreach (BrokerId voter in roll.Voters)
        {
            writer.Write(voter.Value);
        }
    }

    private static VoterList ReadRoll(ref MessagePackReader reader)
    {
        int voters = reader.ReadArrayHeader() - 1;
        return new VoterList(reader.ReadInt64(), ReadBrokers(ref reader, voters));
    }

    private static ImmutableSortedSet<BrokerId> ReadBrokers(ref MessagePackReader reader, int count)
    {
        ImmutableSortedSet<BrokerId>.Builder ids = ImmutableSortedSet.CreateBuilder<BrokerId>();
        for (int i = 0; i < count; i++)
        {
            ids.Add(new BrokerId(reader.ReadInt32()));
        }

        return ids.ToImmutable();
    }
}
