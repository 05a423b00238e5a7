using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using Broker.Server.Partitions.Transactions;

namespace Broker.Server.Transactions.Ending;

[JsonSerializable(typeof(ImmutableArray<MarkerRequest>))]
[JsonSerializable(typeof(ImmutableArray<EndOutcome>))]
internal sealed partial class MarkerJson : JsonSerializerContext
{
    public static byte[] Encode(ImmutableArray<MarkerRequest> wishes) =>
        JsonSerializer.SerializeToUtf8Bytes(wishes, Default.ImmutableArrayMarkerRequest);

    public static byte[] Encode(ImmutableArray<EndOutcome> outcomes) =>
        JsonSerializer.SerializeToUtf8Bytes(outcomes, Default.ImmutableArrayEndOutcome);

    /// <exception cref="JsonException">The bytes are not a list of marker requests.</exception>
    public static ImmutableArray<MarkerRequest> DecodeWishes(ReadOnlySpan<byte> bytes) =>
        JsonSerializer.Deserialize(bytes, Default.ImmutableArrayMarkerRequest);

    /// <exception cref="JsonException">The bytes are not a list of outcomes.</exception>
    public static ImmutableArray<EndOutcome> DecodeOutcomes(ReadOnlySpan<byte> bytes) =>
        JsonSerializer.Deserialize(bytes, Default.ImmutableArrayEndOutcome);
}
