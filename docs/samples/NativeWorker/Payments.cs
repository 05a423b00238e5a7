using System.Text.Json;
using System.Text.Json.Serialization;
using Broker.Client;
using Broker.Client.Hosting;

namespace NativeWorker;

internal sealed class Payments(IBrokerProducer<string, Order> paid) : IRecordHandler<string, Order>
{
    public Task HandleAsync(ConsumedRecord<string, Order> record, CancellationToken token) =>
        paid.SendAsync("paid", record.Key, record.Value, token);
}

internal sealed record Order(string Id, long Cents);

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(Order))]
internal sealed partial class OrderJson : JsonSerializerContext;
