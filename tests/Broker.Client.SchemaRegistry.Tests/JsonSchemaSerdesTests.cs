using System.Text.Json;
using Broker.Client.SchemaRegistry.Json;
using Broker.Schemas;

namespace Broker.Client.SchemaRegistry.Tests;

public sealed class JsonSchemaSerdesTests : SerdeTest
{
    [Fact]
    public async Task A_type_gets_a_schema_to_which_an_optional_property_can_be_added()
    {
        var older = JsonSchemaSerdes.For<Order>(Registry, options: new() { Subject = "s" });
        var newer = JsonSchemaSerdes.For<OrderWithNote>(
            Registry, options: new() { SubjectNameStrategy = SubjectNameStrategy.Record });

        byte[] first = await WriteAsync(older, new("a", 2));
        byte[] second = await WriteAsync(newer, new("b", 3, "fragile"));

        Assert.Equal(Framed(1, [.. """{"id":"a","count":2}"""u8]), first);
        Assert.Equal(new("a", 2), await ReadAsync(newer, first));
        Assert.Equal(new("b", 3), await ReadAsync(older, second));
        Assert.Empty((await ParseAsync("OrderWithNote")).CheckCanRead(await ParseAsync("s")));

        async Task<ParsedSchema> ParseAsync(string subject) =>
            ParsedSchema.Parse(SchemaFormat.Json, (await Registry.GetVersionAsync(subject, token: Token)).Schema.Text);
    }

    [Theory, InlineData(SchemaSelection.Register), InlineData(SchemaSelection.Latest)]
    public async Task A_value_is_validated_with_the_references_before_it_is_sent(SchemaSelection selection)
    {
        await RegisterAsync("count", SchemaType.Json, """{"type":"integer","minimum":1}""");
        SchemaDefinition schema = new(SchemaType.Json, """{"properties":{"count":{"$ref":"count.json"}}}""")
        {
            References = [new("count.json", "count", 1)],
        };
        await Registry.RegisterAsync("t-value", schema, token: Token);
        var serde = JsonSchemaSerdes.For<Order>(
            Registry, selection == SchemaSelection.Latest ? null : schema, new() { Selection = selection });

        var error = await Assert.ThrowsAsync<InvalidDataException>(() => WriteAsync(serde, new("a", 0)));

        Assert.Contains("$.count", error.Message, StringComparison.Ordinal);
        Assert.Equal(Framed(2), (await WriteAsync(serde, new("a", 1)))[..5]);
    }

    [Fact]
    public async Task Deep_nesting_and_a_missing_prefix_are_errors()
    {
        var serde = JsonSchemaSerdes.For<JsonElement>(Registry);

        await Assert.ThrowsAnyAsync<JsonException>(
            () => ReadAsync(serde, Framed(1, [.. Enumerable.Repeat((byte)'[', 200_000)])));
        await Assert.ThrowsAsync<InvalidDataException>(() => ReadAsync(serde, [.. "[1,2,3]"u8]));
    }

    [Fact]
    public async Task A_subclass_is_sent_whole_if_the_schema_allows_its_members()
    {
        Rush rush = new("a", 1, 2);
        SchemaDefinition open = new(SchemaType.Json, "{}");
        byte[] sent = await WriteAsync(JsonSchemaSerdes.For<Order>(Registry, open), rush);

        Assert.Equal(rush, await ReadAsync(JsonSchemaSerdes.For<Rush>(Registry), sent));
        var closed = JsonSchemaSerdes.For<Order>(Registry, options: new() { Subject = "closed" });
        await Assert.ThrowsAsync<InvalidDataException>(() => WriteAsync(closed, rush));
        Assert.Equal(await WriteAsync(closed, new Order("a", 1)), await WriteAsync(closed, rush, isKey: true));
    }

    private record Order(string Id, int Count);

    private sealed record Rush(string Id, int Count, int Hours) : Order(Id, Count);

    private sealed record OrderWithNote(string Id, int Count, string? Note = null);
}
