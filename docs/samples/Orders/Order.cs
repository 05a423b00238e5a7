using Broker.Client;

namespace Orders;

internal sealed record Order(string Id, long Cents)
{
    public const string Topic = "orders";

    public static ISerde<Order> Serde { get; } = Serdes.StrictJson<Order>();
}

internal sealed record Payment(Guid Id, string OrderId, long Cents)
{
    public const string Topic = "payments";

    public static ISerde<Payment> Serde { get; } = Serdes.StrictJson<Payment>();
}
