using static Broker.Schemas.Tests.Samples;

namespace Broker.Schemas.Tests;

public sealed class ParsedSchemaTests
{
    [Theory]
    [MemberData(nameof(Formats), MemberType = typeof(Samples))]
    internal void Byte_order_marks_line_ends_and_comments_do_not_change_a_schema(SchemaFormat format)
    {
        string text = Of(format).Schema;
        string untidy = "// für Kunden\r\n" + text.Replace("\n", " /* note */ // more\r\n\t") + "\r\n\r\n// end";
        var clean = ParsedSchema.Parse(format, text);
        Assert.Equal(clean.Fingerprint, ParsedSchema.Parse(format, "\uFEFF" + untidy).Fingerprint);
        Assert.Equal(clean.Canonical, ParsedSchema.Parse(format, untidy).Canonical);
    }

    [Theory]
    [MemberData(nameof(Formats), MemberType = typeof(Samples))]
    internal void Both_forms_are_stable_and_mean_the_same(SchemaFormat format)
    {
        var (text, record) = Of(format);
        var schema = ParsedSchema.Parse(format, text);
        var normalized = ParsedSchema.Parse(format, schema.Normalized);
        Assert.Equal(schema.Canonical, ParsedSchema.Parse(format, schema.Canonical).Canonical);
        Assert.Equal(schema.Normalized, normalized.Canonical);
        Assert.Empty(schema.CheckCanRead(normalized));
        Assert.Empty(normalized.CheckCanRead(schema));
        Assert.Equal(record, normalized.Decode(schema.Encode(record)));
        Assert.EndsWith("Order", schema.Name, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(SchemaFormat.Avro, "{'type':'int','a':1,'b':{'x':1,'y':2}}", "{'b':{'y':2,'x':1},'a':1,'type':'int'}")]
    [InlineData(SchemaFormat.Json, "{'type':'string','title':'T'}", "{'title':'T','type':'string'}")]
    [InlineData(
        SchemaFormat.Protobuf,
        "message M { optional bool a = 1; optional bool b = 2; }",
        "message M { optional bool b = 2; optional bool a = 1; }")]
    internal void Only_normalization_ignores_order(SchemaFormat format, string one, string other)
    {
        Assert.NotEqual(Parse(format, one).Fingerprint, Parse(format, other).Fingerprint);
        Assert.Equal(Parse(format, one).Normalized, Parse(format, other).Normalized);
    }

    [Fact]
    public void Formats_are_incompatible_and_have_different_fingerprints()
    {
        const string Text = "{'type':'string','doc':'x'}";
        var (avro, json) = (Parse(SchemaFormat.Avro, Text), Parse(SchemaFormat.Json, Text));
        Assert.NotEqual(avro.Fingerprint, json.Fingerprint);
        AssertVerdict(avro, json, "$: the reader's format is AVRO and the writer's is JSON");
    }

    [Theory]
    [InlineData(SchemaFormat.Avro)]
    [InlineData(SchemaFormat.Protobuf)]
    internal void Validating_a_valid_payload_allocates_nothing(SchemaFormat format)
    {
        const int Records = 10_000;
        const int Runs = 3;
        var schema = ParsedSchema.Parse(format, Of(format).Schema);
        byte[] payload = schema.Encode(Of(format).Record);
        int valid = 0;
        long allocated = Enumerable.Range(0, Runs).Min(_ =>
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            for (int i = 0; i < Records; i++)
            {
                valid += schema.Validate(payload) is null ? 1 : 0;
            }

            return GC.GetAllocatedBytesForCurrentThread() - before;
        });

        // The smallest object has 24 bytes, so this leaves space only for the runtime's own work.
        Assert.InRange(allocated, 0, Records);
        Assert.Equal(Runs * Records, valid);
    }

    [Theory]
    [MemberData(nameof(Formats), MemberType = typeof(Samples))]
    internal void Threads_share_a_schema(SchemaFormat format)
    {
        var (text, record) = Of(format);
        var schema = ParsedSchema.Parse(format, text);
        Parallel.For(0, 400, _ => Assert.Equal(record, schema.Decode(schema.Encode(record))));
    }

    [Theory]
    [MemberData(nameof(Formats), MemberType = typeof(Samples))]
    internal void The_caller_can_limit_the_size_of_JSON(SchemaFormat format)
    {
        var schema = ParsedSchema.Parse(format, Of(format).Schema);
        byte[] payload = schema.Encode(Of(format).Record);
        int length = schema.ToJson(payload).Length;
        Assert.Equal(length, schema.ToJson(payload, length).Length);
        var error = Assert.Throws<PayloadException>(() => schema.ToJson(payload, length - 1)).Error;
        AssertFault(error, "$: the converted record exceeds");
    }

    [Fact]
    public void The_memory_estimate_includes_references()
    {
        string symbols = Each(1_000, i => $"'S{i}'");
        var schema = Parse(SchemaFormat.Avro, "'E'", ("E", $"{{'type':'enum','name':'E','symbols':[{symbols}]}}"));
        Assert.InRange(schema.EstimatedBytes, 50_000, 500_000);
    }

    [Fact]
    public void The_wire_format_is_a_zero_and_a_big_endian_id()
    {
        byte[] record = WireFormat.Frame(0x01020304, [9]);
        Assert.Equal([0, 1, 2, 3, 4, 9], record);
        Assert.True(WireFormat.TryRead(record, out int id, out var payload));
        Assert.Equal((0x01020304, 1), (id, payload.Length));
        Assert.False(WireFormat.TryRead(record.AsSpan(0, 4), out _, out _));
        Assert.False(WireFormat.TryRead(record.AsSpan(1), out _, out _));
    }

    [Theory]
    [InlineData(null, "a.AVSC", SchemaFormat.Avro)]
    [InlineData("protobuf", "a.proto", SchemaFormat.Protobuf)]
    [InlineData("JSON", "a.schema.json", SchemaFormat.Json)]
    internal void A_format_is_found_by_name_or_extension(string? name, string file, SchemaFormat expected)
    {
        Assert.True(SchemaFormats.TryParse(name, out var named) & SchemaFormats.TryFromFileName(file, out var found));
        Assert.Equal((expected, expected), (named, found));
        Assert.False(SchemaFormats.TryParse("XML", out _) || SchemaFormats.TryFromFileName("a.xsd", out _));
    }
}
