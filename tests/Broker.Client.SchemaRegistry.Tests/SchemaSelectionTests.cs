using Avro;
using Avro.Generic;
using Broker.Client.SchemaRegistry.Avro;
using static Broker.Client.SchemaRegistry.Tests.FakeRegistry;

namespace Broker.Client.SchemaRegistry.Tests;

/// <summary>What the serdes of all formats share, shown with Avro.</summary>
public sealed class SchemaSelectionTests : SerdeTest
{
    [Theory]
    [InlineData(SubjectNameStrategy.Topic, false, "t-value")]
    [InlineData(SubjectNameStrategy.Topic, true, "t-key")]
    [InlineData(SubjectNameStrategy.Record, false, "shop.Empty")]
    [InlineData(SubjectNameStrategy.TopicRecord, true, "t-shop.Empty")]
    public async Task A_schema_is_registered_once_under_the_subject_of_its_strategy(
        SubjectNameStrategy strategy, bool isKey, string subject)
    {
        var serde = AvroSerdes.Generic(Registry, options: new() { SubjectNameStrategy = strategy });

        for (int i = 0; i < 2; i++)
        {
            var schema = (RecordSchema)Schema.Parse("""{"type":"record","name":"shop.Empty","fields":[]}""");
            Assert.Equal(Framed(1), await WriteAsync(serde, new GenericRecord(schema), isKey));
        }

        Assert.Contains($"/subjects/{subject}/versions", Assert.Single(Server.Requests), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Lookup_registers_nothing()
    {
        var serde = AvroSerdes.Primitive<int>(Registry, new() { Selection = SchemaSelection.Lookup, Subject = "s" });

        var error = await Assert.ThrowsAsync<SchemaRegistryException>(() => WriteAsync(serde, 1));
        await RegisterAsync("s", SchemaType.Avro, "\"int\"");

        Assert.Equal(SchemaErrorCodes.SchemaNotFound, error.ErrorCode);
        Assert.Equal(Framed(1, 2), await WriteAsync(serde, 1));
    }

    [Theory]
    [InlineData(503, 50003, true, true)]
    [InlineData(401, 40101, true, true)]
    [InlineData(403, 40301, true, true)]
    [InlineData(404, 0, true, true)]
    [InlineData(404, 404, true, false)]
    [InlineData(409, 409, true, false)]
    [InlineData(404, 40403, false, false)]
    public async Task Only_an_unknown_schema_is_the_fault_of_a_record_that_is_read(
        int status, int code, bool isReadOutage, bool isWriteOutage)
    {
        var serde = AvroSerdes.Primitive<int>(Registry);
        Server.Respond(_ => Error(status, code));

        Exception read = await Assert.ThrowsAnyAsync<Exception>(() => ReadAsync(serde, Framed(1, 2)));
        Exception written = await Assert.ThrowsAnyAsync<Exception>(() => WriteAsync(serde, 1));
        Server.Intercept = null;

        Assert.Equal(isReadOutage, read is SerdeUnavailableException);
        Assert.Equal(isWriteOutage, written is SerdeUnavailableException);
        Assert.Equal(1, await ReadAsync(serde, await WriteAsync(serde, 1)));
    }

    [Fact]
    public async Task Known_schemas_work_without_the_registry_and_a_disposed_client_is_an_outage()
    {
        var serde = AvroSerdes.Primitive<string>(Registry);
        await ReadAsync(serde, await WriteAsync(serde, "a"));
        Registry.Dispose();

        Assert.Equal("b", await ReadAsync(serde, await WriteAsync(serde, "b")));
        await Assert.ThrowsAsync<SerdeUnavailableException>(() => ReadAsync(serde, Framed(2, 0)));
    }

    [Fact]
    public async Task A_schema_GUID_in_a_header_is_an_error_even_if_the_data_seems_to_have_a_prefix()
    {
        var serde = AvroSerdes.Primitive<int>(Registry);
        byte[] data = await WriteAsync(serde, 1);
        SerdeContext context = new("t", IsKey: false) { Headers = [new("__value_schema_id", new byte[17])] };

        var error = await Assert.ThrowsAsync<InvalidDataException>(
            () => serde.DeserializeAsync(data, context, Token).AsTask());

        Assert.Contains("__value_schema_id", error.Message, StringComparison.Ordinal);
        Assert.Equal(1, await serde.DeserializeAsync(data, context with { IsKey = true }, Token));
    }

    [Fact]
    public async Task The_latest_version_is_not_used_if_it_has_rules()
    {
        var serde = AvroSerdes.Primitive<int>(Registry, new() { Selection = SchemaSelection.Latest });
        Server.Respond(_ => Response(
            """{"subject":"s","version":1,"id":1,"schema":"\"int\"","ruleSet":{"domainRules":[{"name":"a"}]}}"""));

        var error = await Assert.ThrowsAsync<InvalidDataException>(() => WriteAsync(serde, 1));

        Assert.Contains("rule set", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Data_without_the_prefix_or_of_another_format_is_corrupt()
    {
        var serde = AvroSerdes.Primitive<string>(Registry);
        await RegisterAsync("s", SchemaType.Json, "{}");

        foreach (byte[] data in (byte[][])[[], [0, 0], [.. "plain text"u8], [0, 255, 0, 0, 0], Framed(1, 0)])
            await Assert.ThrowsAsync<InvalidDataException>(() => ReadAsync(serde, data));
    }
}
