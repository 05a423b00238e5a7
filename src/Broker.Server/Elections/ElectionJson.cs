using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using Broker.Metadata;

namespace Broker.Server.Elections;

/// <summary>The JSON encoding of election requests and responses between brokers.</summary>
[JsonSerializable(typeof(ImmutableArray<Handover>))]
[JsonSerializable(typeof(ImmutableArray<ElectionOutcome>))]
internal sealed partial class ElectionJson : JsonSerializerContext
{
    public static byte[] Encode(ImmutableArray<Handover> wishes) =>
        JsonSerializer.SerializeToUtf8Bytes(wishes, Default.ImmutableArrayHandover);

    public static byte[] Encode(ImmutableArray<ElectionOutcome> outcomes) =>
        JsonSerializer.SerializeToUtf8Bytes(outcomes, Default.ImmutableArrayElectionOutcome);

    /// <exception cref="JsonException">The bytes are not a list of election requests.</exception>
    public static ImmutableArray<Handover> DecodeWishes(ReadOnlySpan<byte> bytes) =>
        JsonSerializer.Deserialize(bytes, Default.ImmutableArrayHandover);

    /// <exception cref="JsonException">The bytes are not a list of outcomes.</exception>
    public static ImmutableArray<ElectionOutcome> DecodeOutcomes(ReadOnlySpan<byte> bytes) =>
        JsonSerializer.Deserialize(bytes, Default.ImmutableArrayElectionOutcome);
}
