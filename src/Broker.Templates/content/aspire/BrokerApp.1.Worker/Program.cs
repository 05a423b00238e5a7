using Broker.Client;
using Broker.Client.Aspire;
using BrokerApp._1.Worker;
using OpenTelemetry;

WebApplicationBuilder builder = WebApplication.CreateBuilder(args);
builder.AddBrokerClient("events").AddInvoicing().AddProducer<string, OrderPlaced>();
builder.Services.ConfigureHttpJsonOptions(json => json.SerializerOptions.RespectRequiredConstructorParameters = true);

// Sends logs, traces and metrics to the dashboard.
if (builder.Configuration["OTEL_EXPORTER_OTLP_ENDPOINT"] is { Length: > 0 })
{
    builder.Logging.AddOpenTelemetry(logs => logs.IncludeFormattedMessage = true);
    builder.Services.AddOpenTelemetry().UseOtlpExporter();
}

WebApplication app = builder.Build();
app.MapHealthChecks("/health"); // For readiness and alerts. A restart does not end a broker's outage.
app.MapPost("/orders", async (OrderPlaced order, IBrokerProducer<string, OrderPlaced> topic, CancellationToken token) =>
{
    // Responds only after the cluster has acknowledged the order.
    await topic.SendAsync(TopicNames.Orders, $"{order.Id}", order, token);
    return Results.Accepted();
});
await app.RunAsync();
