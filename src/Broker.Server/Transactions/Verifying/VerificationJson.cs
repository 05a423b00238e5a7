using System.Text.Json;
using System.Text.Json.Serialization;

namespace Broker.Server.Transactions.Verifying;

[JsonSerializable(typeof(VerificationRequest))]
[JsonSerializable(typeof(VerificationReply))]
internal sealed partial class VerificationJson : JsonSerializerContext
{
    public static byte[] Encode(VerificationRequest ask) =>
        JsonSerializer.SerializeToUtf8Bytes(ask, Default.VerificationRequest);

    public static byte[] Encode(VerificationReply reply) =>
        JsonSerializer.SerializeToUtf8Bytes(reply, Default.VerificationReply);

    /// <exception cref="JsonException">The bytes are not a verification request.</exception>
    public static VerificationRequest DecodeAsk(ReadOnlySpan<byte> bytes) =>
        JsonSerializer.Deserialize(bytes, Default.VerificationRequest) ?? throw new JsonException("Empty request.");

    /// <exception cref="JsonException">The bytes are not a verification response.</exception>
    public static VerificationReply DecodeReply(ReadOnlySpan<byte> bytes) =>
        JsonSerializer.Deserialize(bytes, Default.VerificationReply) ?? throw new JsonException("Empty response.");
}
