using System.Text.Json;
using System.Text.Json.Serialization;

namespace BrokerApp._1.Worker;

// To add a member later, make it nullable or give it a default, so that older records can still be read.
public sealed record OrderPlaced(long Id, int Quantity = 1);

public sealed record InvoiceIssued(long Id, long Cents);

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(OrderPlaced))]
[JsonSerializable(typeof(InvoiceIssued))]
public sealed partial class MessageJson : JsonSerializerContext;
