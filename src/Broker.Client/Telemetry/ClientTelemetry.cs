using System.Diagnostics;
using System.Globalization;
using System.Text;
using Broker.Client.Producing;
using Broker.Client.Telemetry;

namespace Broker.Client;

/// <summary>Traces by OpenTelemetry's messaging conventions, with W3C trace context in record headers.</summary>
public static class ClientTelemetry
{
    /// <summary>The name of the client's activity source, meter and log category.</summary>
    public const string Name = "Broker.Client";

    private const string TraceParent = "traceparent";
    private const string TraceState = "tracestate";

    internal static ActivitySource Source { get; } = new(Name);

    /// <summary>
    /// Starts a <c>process</c> span in the trace of the record's producer; null if nothing listens. Use it for records
    /// that are read in batches or processed outside the <c>await foreach</c> body.
    /// </summary>
    public static Activity? StartProcess<TKey, TValue>(in ConsumedRecord<TKey, TValue> record, string? group = null)
    {
        if (!Source.HasListeners())
            return null;
        TagList tags = ClientMetrics.Tags("process", record.Partition, group, null);
        tags.Add("messaging.operation.type", "process");
        tags.Add("messaging.kafka.offset", record.Offset.Value);
        ActivityContext producer = ContextOf(record.Headers);
        ActivityLink[]? links = producer == default ? null : [new(producer)];
        return Source.StartActivity($"process {record.Partition.Topic}", ActivityKind.Consumer, producer, tags, links);
    }

    /// <summary>Starts a span that ends with the record's result. A context already in the headers is kept.</summary>
    internal static OutgoingRecord TraceSend(OutgoingRecord record, string clientId)
    {
        TagList tags = ClientMetrics.Tags("send", null, null, null);
        tags.Add("messaging.operation.type", "send");
        tags.Add("messaging.destination.name", record.Topic);
        tags.Add("messaging.client.id", clientId);
        ActivityContext existing = ContextOf(record.Headers);
        ActivityLink[]? links = existing == default ? null : [new(existing)];
        Activity? caller = Activity.Current;
        Activity? span = Source.StartActivity(
            $"send {record.Topic}", ActivityKind.Producer, default(ActivityContext), tags, links);
        if (span is not null)
        {
            Activity.Current = caller is { IsStopped: false } ? caller : null;
            record = record with { Ack = record.Ack ?? OutgoingRecord.NewAck() };
            _ = EndAsync(span, record.Ack.Task);
        }

        return WithContext(record, span ?? caller);
    }

    /// <summary>Adds a span's context to the headers, unless they have one or nothing listens.</summary>
    internal static OutgoingRecord WithContext(OutgoingRecord record, Activity? span)
    {
        if (span is not { IdFormat: ActivityIdFormat.W3C, Id: { } id } context || !Source.HasListeners()
            || ContextOf(record.Headers) != default)
        {
            return record;
        }

        List<KeyValuePair<string, byte[]?>> headers = [.. record.Headers ?? []];
        headers.Add(new(TraceParent, Encoding.UTF8.GetBytes(id)));
        if (context.TraceStateString is { Length: > 0 } state)
            headers.Add(new(TraceState, Encoding.UTF8.GetBytes(state)));
        return record with { Headers = headers };
    }

    private static async Task EndAsync(Activity span, Task<RecordPosition> result)
    {
        try
        {
            RecordPosition position = await result.ConfigureAwait(false);
            string partition = position.Partition.Partition.ToString(CultureInfo.InvariantCulture);
            span.SetTag("messaging.destination.partition.id", partition);
            span.SetTag("messaging.kafka.offset", position.Offset.Value);
        }
        catch (Exception e)
        {
            span.SetTag("error.type", ClientMetrics.TypeOf(e)).SetStatus(ActivityStatusCode.Error, e.Message);
        }

        span.Dispose();
    }

    private static ActivityContext ContextOf(IReadOnlyList<KeyValuePair<string, byte[]?>>? headers)
    {
        return ActivityContext.TryParse(Text(TraceParent), Text(TraceState), isRemote: true, out var context)
            ? context
            : default;

        string? Text(string name) => headers?.LastOrDefault(header => header.Key == name).Value is { } value
            ? Encoding.UTF8.GetString(value)
            : null;
    }
}
