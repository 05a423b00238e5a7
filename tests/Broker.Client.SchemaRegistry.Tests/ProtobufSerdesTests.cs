using Broker.Client.SchemaRegistry.Protobuf;
using Google.Protobuf;
using Shop.V1;

namespace Broker.Client.SchemaRegistry.Tests;

public sealed class ProtobufSerdesTests : SerdeTest
{
    [Fact]
    public async Task Imports_become_references_except_for_the_built_in_ones()
    {
        var serde = ProtobufSerdes.For<Order>(Registry);
        Order order = new() { Id = "a", Total = new() { Cents = 5 }, Placed = new() { Seconds = 1 } };

        byte[] data = await WriteAsync(serde, order);

        Assert.Equal(Framed(2, [0, .. order.ToByteArray()]), data);
        Assert.Equal(order, await ReadAsync(serde, data));
        RegisteredSchema registered = await Registry.GetVersionAsync("t-value", token: Token);
        Assert.Equal(new("shop/money.proto", "shop/money.proto", 1), Assert.Single(registered.Schema.References));
    }

    [Fact]
    public async Task The_indexes_choose_the_type_and_do_not_count_map_entries()
    {
        var any = ProtobufSerdes.ForAny(Registry, [Order.Descriptor, Shipment.Types.Parcel.Descriptor]);

        byte[] parcel = await WriteAsync(any, new Shipment.Types.Parcel());
        byte[] shipment = await WriteAsync(any, new Shipment());

        Assert.Equal(Framed(2, 4, 2, 0), parcel);
        Assert.Equal(Framed(2, 2, 2), shipment);
        Assert.IsType<Shipment.Types.Parcel>(await ReadAsync(any, parcel));
        var error = await Assert.ThrowsAsync<InvalidDataException>(() => ReadAsync(any, shipment));
        Assert.Contains("shop.v1.Shipment,", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Another_version_is_read_and_its_unknown_fields_survive()
    {
        var older = ProtobufSerdes.For<Order>(Registry);
        var newer = ProtobufSerdes.For<Shop.V2.Order>(Registry);
        Shop.V2.Order sent = new() { Id = "a", Note = "fragile" };

        Order seen = await ReadAsync(older, await WriteAsync(newer, sent));

        Assert.Equal("a", seen.Id);
        Assert.Equal(sent, await ReadAsync(newer, await WriteAsync(older, seen)));
    }

    [Fact]
    public async Task The_latest_version_decides_the_indexes()
    {
        string text = "syntax = \"proto3\"; package shop.v1; message First {} message Order { string id = 1; }";
        await RegisterAsync("t-value", SchemaType.Protobuf, text);
        var serde = ProtobufSerdes.ForAny(Registry, [], new() { Selection = SchemaSelection.Latest });

        Assert.Equal(Framed(1, 2, 2), await WriteAsync(serde, new Order()));
        await Assert.ThrowsAsync<InvalidDataException>(() => WriteAsync(serde, new Shipment()));
    }

    [Fact]
    public async Task Corrupt_indexes_lengths_and_deep_nesting_are_errors()
    {
        var serde = ProtobufSerdes.For<Shipment.Types.Parcel>(Registry);
        byte[] prefix = await WriteAsync(serde, new());
        Shipment.Types.Parcel deep = new();
        for (int depth = 0; depth < 150; depth++)
            deep = new() { Inner = deep };
        byte[] unknownGroups = [.. Enumerable.Repeat((byte)0x13, 200_000)];

        foreach (byte[] indexes in (byte[][])[[], [1], [4, 2], [2, 40], [0xFE, 0xFF, 0xFF, 0xFF, 0x0F]])
            await Assert.ThrowsAsync<InvalidDataException>(() => ReadAsync(serde, Framed(2, indexes)));
        foreach (byte[] body in (byte[][])[deep.ToByteArray(), unknownGroups, [0x12, 0xFF, 0xFF, 0xFF, 0xFF, 0x07]])
            await Assert.ThrowsAsync<InvalidProtocolBufferException>(() => ReadAsync(serde, [.. prefix, .. body]));
    }
}
