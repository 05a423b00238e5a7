using System.Buffers.Text;
using Broker.HttpApi.Errors;
using Broker.Model;

namespace Broker.HttpApi.Records;

/// <summary>A reader's position. The caller holds it, so any broker can continue a read.</summary>
/// <param name="only">The partition to read; null for all.</param>
/// <param name="offsets">The next offset of that partition, or of each.</param>
internal sealed class ReadCursor(TopicId topic, int? only, List<long> offsets)
{
    /// <summary>Instead of an offset: the partition was unavailable at the start, and is not read.</summary>
    public const long Skipped = -1;

    /// <summary>Instead of an offset: the request has excluded the partition.</summary>
    public const long Excluded = -2;

    private const byte Version = 1;
    private const int MaxLength = HttpApiServer.MaxHeadBytes - 2048;

    /// <summary>Where the next read starts, so that a busy partition cannot starve the others.</summary>
    private int _first;

    public TopicId Topic => topic;

    public int? Only => only;

    /// <summary>In the order in which to read them.</summary>
    public IEnumerable<int> Partitions => Enumerable.Range(_first, offsets.Count)
        .Select(index => only ?? (index % offsets.Count)).Where(partition => this[partition] >= 0);

    public IEnumerable<int> SkippedPartitions =>
        Enumerable.Range(0, offsets.Count).Where(index => offsets[index] == Skipped);

    /// <summary>For a new cursor at the last records: its start in each partition that has earlier ones.</summary>
    public IReadOnlyList<RecordPosition>? Earlier { get; init; }

    public long this[int partition]
    {
        get => offsets[only is null ? partition : 0];
        set => offsets[only is null ? partition : 0] = value;
    }

    public static ReadCursor Parse(string text)
    {
        try
        {
            byte[] bytes = Base64Url.DecodeFromChars(text);
            using var reader = new BinaryReader(new MemoryStream(bytes));
            if (reader.ReadUInt32() != Crc32C.Compute(bytes.AsSpan(sizeof(uint))) || reader.ReadByte() != Version)
                throw new FormatException();
            var topic = new TopicId(new Guid(reader.ReadBytes(16)));
            (int only, int first) = (reader.Read7BitEncodedInt() - 1, reader.Read7BitEncodedInt());
            List<long> offsets = [];
            while (reader.BaseStream.Position < bytes.Length)
                offsets.Add(reader.Read7BitEncodedInt64());
            return (uint)first < offsets.Count && (only < 0 || offsets.Count == 1)
                ? new ReadCursor(topic, only < 0 ? null : only, offsets) { _first = first }
                : throw new FormatException();
        }
        catch (Exception e) when (e is FormatException or IOException or ArgumentException)
        {
            throw ProblemException.Invalid("The cursor is not valid.", "Pass a response's cursor unchanged.");
        }
    }

    /// <summary>Partitions that were added since the read began start at their first record.</summary>
    public void Extend(int partitions)
    {
        while (only is null && offsets.Count < partitions)
            offsets.Add(0);
    }

    public void ContinueAfter(int partition) => _first = (partition + 1) % offsets.Count;

    public string Encode()
    {
        using var buffer = new MemoryStream();
        using var writer = new BinaryWriter(buffer);
        writer.Write(0u);
        writer.Write(Version);
        writer.Write(topic.Value.ToByteArray());
        writer.Write7BitEncodedInt((only ?? -1) + 1);
        writer.Write7BitEncodedInt(_first);
        offsets.ForEach(writer.Write7BitEncodedInt64);
        buffer.Position = 0;
        writer.Write(Crc32C.Compute(buffer.ToArray().AsSpan(sizeof(uint))));
        return Base64Url.EncodeToString(buffer.ToArray()) is { Length: <= MaxLength } text
            ? text
            : throw ProblemException.Invalid("The topic has too many partitions for one cursor.", "Pass partition=N.");
    }
}
