using System.Buffers;
using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// The content of meta.json, which identifies the directory. It is readable JSON with a checksum over its values,
/// because all other files in the directory are validated against it.
/// </summary>
internal sealed record DirectoryIdentity(ClusterId Cluster, BrokerId Broker, Incarnation Incarnation)
{
    private const int FirstFormat = 1;

    /// <summary>The directory has a shared journal. A release that would ignore it refuses this format.</summary>
    private const int JournalFormat = 2;

    /// <summary>See <see cref="IsAheadOfMetadata"/>. The releases up to 1.4.0 refuse this format.</summary>
    private const int AheadFormat = 3;

    public int JournalFiles { get; init; }

    /// <inheritdoc cref="DataDirectory.IsAheadOfMetadata"/>
    public bool IsAheadOfMetadata { get; init; }

    private int Format => IsAheadOfMetadata ? AheadFormat : JournalFiles > 0 ? JournalFormat : FirstFormat;

    /// <summary>Earlier incarnations of the directory, oldest first. Each ended with a lost vote journal.</summary>
    public ImmutableArray<Incarnation> Former { get; init; } = [];

    public byte[] Encode()
    {
        var bytes = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(bytes, new JsonWriterOptions { Indented = true }))
        {
            json.WriteStartObject();
            json.WriteNumber("format", Format);
            json.WriteString("cluster", Cluster.IsEmpty ? "" : Cluster.ToString());
            json.WriteNumber("broker", Broker.Value);
            json.WriteString("incarnation", Incarnation.ToString());
            if (JournalFiles > 0)
                json.WriteNumber("journalFiles", JournalFiles);
            json.WriteString("checksum", Checksum());
            if (!Former.IsEmpty)
            {
                json.WriteString("former", JoinFormer());
                json.WriteString("formerChecksum", Checksum(JoinFormer()));
            }

            json.WriteEndObject();
        }

        return bytes.WrittenSpan.ToArray();
    }

    /// <exception cref="FormatException">
    /// The file is corrupt or its format is invalid; the message says which.
    /// </exception>
    /// <exception cref="DataDirectoryException">A newer version wrote it.</exception>
    public static DirectoryIdentity Decode(ReadOnlySpan<byte> bytes)
    {
        try
        {
            var reader = new Utf8JsonReader(bytes);
            using JsonDocument document = JsonDocument.ParseValue(ref reader);
            JsonElement root = document.RootElement;
            int format = root.GetProperty("format").GetInt32();
            if (format > AheadFormat)
            {
                throw new DataDirectoryException(string.Create(
                    CultureInfo.InvariantCulture,
                    $"The data directory has format {format}, written by a newer version of the broker; this one "
                    + $"supports format {AheadFormat}. Run the newer version."));
            }

            if (format < FirstFormat)
                throw new FormatException(string.Create(CultureInfo.InvariantCulture, $"format {format} is invalid"));

            string cluster = root.GetProperty("cluster").GetString() ?? "";
            ClusterId clusterId = ClusterId.Empty;
            string life = root.GetProperty("incarnation").GetString() ?? "";
            bool reads = Incarnation.TryParse(life, out Incarnation incarnation)
                && (cluster.Length == 0 || ClusterId.TryParse(cluster, out clusterId));
            var identity = new DirectoryIdentity(
                clusterId, new BrokerId(root.GetProperty("broker").GetInt32()), incarnation)
            {
                JournalFiles = root.TryGetProperty("journalFiles", out JsonElement count) ? count.GetInt32() : 0,
                IsAheadOfMetadata = format == AheadFormat,
            };
            reads &= format == identity.Format;
            return reads && root.GetProperty("checksum").GetString() == identity.Checksum()
                ? identity with { Former = ReadFormer(root) }
                : throw new FormatException("its checksum does not match");
        }
        catch (Exception broken) when (broken is JsonException or KeyNotFoundException or InvalidOperationException)
        {
            throw new FormatException("it is corrupt", broken);
        }
    }

    // This field has its own checksum, so that a version that does not know it can still verify the other fields.
    private static ImmutableArray<Incarnation> ReadFormer(JsonElement root)
    {
        if (!root.TryGetProperty("former", out JsonElement former))
            return [];
        string text = former.GetString() ?? "";
        if (root.GetProperty("formerChecksum").GetString() != Checksum(text))
            throw new FormatException("its checksum does not match");
        return [.. text.Split(',').Select(each => Incarnation.TryParse(each, out Incarnation read)
            ? read
            : throw new FormatException($"{each} is not an incarnation id"))];
    }

    private static string Checksum(string values) =>
        Crc32C.Compute(Encoding.UTF8.GetBytes(values)).ToString("x8", CultureInfo.InvariantCulture);

    private string Checksum() => Checksum(
        string.Create(CultureInfo.InvariantCulture, $"{Format} {Cluster} {Broker} {Incarnation}")
        + (JournalFiles > 0 ? string.Create(CultureInfo.InvariantCulture, $" {JournalFiles}") : ""));

    private string JoinFormer() => string.Join(',', Former);
}
