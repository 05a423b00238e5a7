using System.Buffers;
using System.Text.Json;
using Broker.SchemaRegistry.Rest;
using Broker.Schemas;

namespace Broker.SchemaRegistry.Tests.Rest;

public sealed class ResponseJsonTests
{
    [Fact]
    public void A_long_schema_is_written_in_little_more_memory_than_its_size()
    {
        // The odd length puts the end of some segment inside a surrogate pair.
        string text = string.Concat(Enumerable.Repeat("{\"doc\":\"😀\"},", 40_000));
        int capacity = text.Length * 5;
        var buffer = new ArrayBufferWriter<byte>(capacity);

        using (var json = new Utf8JsonWriter(buffer))
            ResponseJson.WriteSchema(json, new SchemaInfo(1, SchemaFormat.Avro, text, [], null));

        Assert.Equal(capacity, buffer.Capacity);
        using JsonDocument written = JsonDocument.Parse(buffer.WrittenMemory);
        Assert.Equal(text, written.RootElement.GetProperty("schema").GetString());
    }
}
