using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Xunit;

namespace Broker.Client.Tests.Serialization;

public sealed partial class StrictJsonTests
{
    [Theory]
    [InlineData("{'id':'a','cents':1}", true)]
    [InlineData("{'id':'a','cents':0,'next':null,'unknown':2}", true)]
    [InlineData("{}", false)]
    [InlineData("null", false)]
    [InlineData("{'name':'foreign'}", false)]
    [InlineData("{'id':null,'cents':1}", false)]
    [InlineData("{'id':'a'}", false)]
    [InlineData("{'cents':1}", false)]
    [InlineData("{'id':'a','cents':1,'next':{}}", false)]
    public void Members_that_are_not_nullable_need_a_value(string json, bool isValid)
    {
        Check(Serdes.StrictJson<Positional>(), Serdes.StrictJson(Generated.Default.Positional));
        Check(Serdes.StrictJson<Settable>(), Serdes.StrictJson(Generated.Default.Settable));
        Check(Serdes.StrictJson<ReadOnly>(), Serdes.StrictJson(Generated.Default.ReadOnly));

        void Check<T>(params ISerde<T>[] serdes) => Assert.All(serdes, serde =>
        {
            byte[] bytes = Encoding.UTF8.GetBytes(json.Replace('\'', '"'));
            if (isValid)
                Assert.Equivalent(serde.Deserialize(bytes), RoundTrip(serde, serde.Deserialize(bytes)));
            else
                Assert.Throws<JsonException>(() => serde.Deserialize(bytes));
        });
    }

    [Fact]
    public void It_writes_only_what_it_can_read()
    {
        var serde = Serdes.StrictJson<Positional>(
            new JsonSerializerOptions { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault });
        Assert.Equal(new("a", 0, null), RoundTrip(serde, new("a", 0, null)));
        Assert.Throws<JsonException>(() => Serdes.StrictJson(Generated.Default.Positional)
            .Serialize(new(null!, 0, null), new ArrayBufferWriter<byte>()));
    }

    private static T RoundTrip<T>(ISerde<T> serde, T value)
    {
        ArrayBufferWriter<byte> output = new();
        serde.Serialize(value, output);
        return serde.Deserialize(output.WrittenSpan);
    }

    internal sealed record Positional(string Id, long Cents, Positional? Next, string Currency = "EUR");

    internal sealed class Settable
    {
        public string Id { get; set; } = "";

        public long Cents { get; init; }

        public Settable? Next { get; init; }

        [JsonIgnore]
        public int Ignored { get; set; }

        public long Computed => Cents / 100;
    }

    internal sealed class ReadOnly(string id, long cents, ReadOnly? next)
    {
        public string Id => id;

        public long Cents => cents;

        public ReadOnly? Next => next;
    }

    [JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
    [JsonSerializable(typeof(Positional))]
    [JsonSerializable(typeof(Settable))]
    [JsonSerializable(typeof(ReadOnly))]
    internal sealed partial class Generated : JsonSerializerContext;
}
