using System.Text.Json;
using System.Text.Json.Serialization;
using Broker.Model;

namespace Broker.Protocol.Admin;

/// <summary>Encodes a broker id as a JSON number.</summary>
internal sealed class BrokerIdConverter : JsonConverter<BrokerId>
{
    public override BrokerId Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        new(reader.GetInt32());

    public override void Write(Utf8JsonWriter writer, BrokerId value, JsonSerializerOptions options) =>
        writer.WriteNumberValue(value.Value);
}
