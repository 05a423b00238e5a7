using System.Collections.Immutable;
using Broker.Model;
using Broker.Raft;
using Broker.Replication;

namespace Broker.Tiering.Backups;

/// <summary>The steps of a round, in their order.</summary>
internal enum BackupStep : byte
{
    /// <summary>Load the previous point, and report the partitions that the broker leads.</summary>
    Begin,

    /// <summary>Delay EndTxn, and report the transaction coordinators once their markers are written.</summary>
    Pause,

    /// <summary>Cut the partitions of one stage.</summary>
    Cut,

    /// <summary>Report the transaction coordinators again, and end the pause.</summary>
    Resume,

    /// <summary>Report the term of every replica.</summary>
    Terms,

    /// <summary>Upload what was cut. Repeated while the response is pending.</summary>
    Upload,

    End,

    /// <summary>Replaces <see cref="Pause"/> if markers may wait for a partition without a leader.</summary>
    TryPause,
}

/// <summary>A call from the metadata leader to a broker's <see cref="BackupAgent"/>.</summary>
/// <param name="Round">Identifies one attempt at a point.</param>
/// <param name="Number">The point that is being written.</param>
/// <param name="Previous">The point whose objects can be reused; 0 for none.</param>
/// <param name="Latest">The time of the latest point.</param>
internal sealed record BackupRequest(Guid Round, long Number, long Previous, DateTimeOffset Latest)
{
    public static readonly PeerCall<BackupRequest, BackupResponse> Call = new(
        PeerMethods.Backup,
        new(request => request.Encode(), Decode),
        new(response => response.Encode(), BackupResponse.Decode));

    public BackupStep Step { get; init; }

    public CutStage Stage { get; init; }

    /// <summary>Partitions without a leader may keep their previous cut; see <see cref="CarriedCuts"/>.</summary>
    public bool MayCarry { get; init; }

    public static BackupRequest Decode(ReadOnlyMemory<byte> bytes)
    {
        using BinaryReader reader = BinaryFields.Reader(bytes);
        return new(reader.ReadGuid(), reader.ReadInt64(), reader.ReadInt64(), reader.ReadTime())
        {
            Step = (BackupStep)reader.ReadByte(),
            Stage = (CutStage)reader.ReadByte(),
            MayCarry = reader.ReadBoolean(),
        };
    }

    public byte[] Encode() => BinaryFields.Encode(writer =>
    {
        writer.WriteGuid(Round);
        writer.Write(Number);
        writer.Write(Previous);
        writer.WriteTime(Latest);
        writer.Write((byte)Step);
        writer.Write((byte)Stage);
        writer.Write(MayCarry);
    });
}

internal sealed record BackupResponse
{
    /// <summary>Empty if the step succeeded.</summary>
    public string Error { get; init; } = "";

    public bool IsPending { get; init; }

    public ImmutableArray<ReplicaReport> Reports { get; init; } = [];

    public ImmutableArray<PartitionBackup> Uploaded { get; init; } = [];

    /// <summary>The partitions that are as in the previous point.</summary>
    public ImmutableArray<PartitionId> Unchanged { get; init; } = [];

    public static BackupResponse Decode(ReadOnlyMemory<byte> bytes)
    {
        using BinaryReader reader = BinaryFields.Reader(bytes);
        return new BackupResponse
        {
            Error = reader.ReadString(),
            IsPending = reader.ReadBoolean(),
            Reports = reader.ReadList(() => new ReplicaReport(
                BrokerId.None,
                reader.ReadPartitionId(),
                new Term(reader.ReadInt32()),
                reader.ReadBlob() is { Length: > 0 } encoded
                    && ConfigurationCodec.TryDecode(encoded, out Configuration? members) ? members : null,
                reader.Read7BitEncodedInt64(),
                new Offset(reader.Read7BitEncodedInt64()),
                reader.ReadBoolean()
                    ? [.. reader.ReadList(() => new TopicPartition(reader.ReadString(), reader.ReadInt32()))]
                    : null)),
            Uploaded = reader.ReadList(() => PointCodec.ReadPartition(reader)),
            Unchanged = reader.ReadList(() => reader.ReadPartitionId()),
        };
    }

    /// <summary>Sets the broker of the reports, which the encoding omits.</summary>
    public BackupResponse From(BrokerId broker) =>
        this with { Reports = [.. Reports.Select(report => report with { Broker = broker })] };

    public byte[] Encode() => BinaryFields.Encode(writer =>
    {
        writer.Write(Error);
        writer.Write(IsPending);
        writer.WriteList(Reports, report =>
        {
            byte[] members = report.Members is null ? [] : new byte[ConfigurationCodec.SizeOf(report.Members)];
            if (report.Members is not null)
                ConfigurationCodec.Encode(report.Members, members);
            writer.WritePartitionId(report.Id);
            writer.Write(report.Term.Value);
            writer.WriteBlob(members);
            writer.Write7BitEncodedInt64(report.Commits);
            writer.Write7BitEncodedInt64(report.End.Value);
            writer.Write(report.Committed is not null);
            if (report.Committed is not null)
            {
                writer.WriteList(report.Committed, partition =>
                {
                    writer.Write(partition.Topic);
                    writer.Write(partition.Partition);
                });
            }
        });
        writer.WriteList(Uploaded, partition => PointCodec.Write(writer, partition));
        writer.WriteList(Unchanged, id => writer.WritePartitionId(id));
    });
}
