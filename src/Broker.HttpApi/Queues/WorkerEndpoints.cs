using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using Broker.HttpApi.Errors;
using Broker.HttpApi.Pipeline;
using Broker.HttpApi.Records;
using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Model.Quotas;
using Broker.Protocol;
using Broker.Server.Queues.Messaging;
using Broker.Server.Routing;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;

namespace Broker.HttpApi.Queues;

/// <summary>The routes that a queue's workers call.</summary>
internal static class WorkerEndpoints
{
    private const int MaxRecords = 1000;
    private const int MaxNameLength = 255;

    internal static async Task<ReceiveResult> ReceiveAsync(ApiCall call, string group)
    {
        call.Require(call.Session.AuthorizeGroup(group));
        call.RequireQuota(ClientQuota.ConsumerByteRate);
        ReceiveRequest request = await JsonBody.ReadAsync(call, ApiJson.Default.ReceiveRequest);
        int waitMs = Inputs.InRange("waitMs", request.WaitMs, 0, ReadEndpoints.MaxWaitMs);
        if (request.Topic is null && !HasOwnTopic(call, group))
            await call.CatchUpAsync();
        string name = request.Topic ?? (HasOwnTopic(call, group) ? group : throw KafkaErrors.Of(
            ErrorCode.InvalidRequest, $"'topic' is required, because '{group}' is not a queue with its own topic."));
        int limit = Inputs.InRange("limit", request.Limit, 1, MaxRecords);
        PayloadEncoding encoding = Inputs.Choice<PayloadEncoding>("encoding", request.Encoding)!.Value;
        if (request.Consumer is { Length: 0 or > MaxNameLength } || request is { Exclusive: true, Consumer: null })
        {
            throw ProblemException.Invalid(
                $"'consumer' needs 1 to {MaxNameLength} characters, and 'exclusive' requires it.",
                "Give each worker a name of its own, and send it with every receive.");
        }

        Destination topic = await call.ResolveAsync(name, AclOperation.Read);

        call.ReleaseMemory();
        if (waitMs > 0)
            call.BeginWait();
        var options = new FetchOptions(limit, TimeSpan.FromMilliseconds(waitMs))
        {
            Memory = call.Limits.Memory,
            Selector = string.IsNullOrWhiteSpace(request.Selector) ? null : request.Selector,
        };
        PullConsumer worker = Worker(call, group, request);
        var poll = new LongPoll(call, name, group)
        {
            Return = records => worker.SettleAsync([.. records.Select(each => each.Receipt)], Settlement.Return),
        };
        FetchResult result = await call.MeterAsync(() => waitMs > 0
            ? poll.RunAsync(stop => worker.ReceiveAsync(topic, options, stop))
            : worker.ReceiveAsync(topic, options, call.Token));

        // A leader reports a group of another type only as an invalid request.
        if (result.Error is { Code: ErrorCode.InvalidRequest }
            && await call.Services.ShareGroupService.RegisterAsync(call.Context, group, name) is (var code, var message)
            && code != ErrorCode.None)
        {
            throw KafkaErrors.Of(code, message);
        }

        call.Accept(result);
        var formatter = new RecordFormatter(call, name, encoding, request.Original);
        RecordInfo[] shown = await formatter.FormatAsync(result.Records);
        return new ReceiveResult(
            [.. result.Records.Select((record, index) => new QueueRecord(
                shown[index], Receipts.Format(record.Receipt), record.DeliveryCount))],
            (int)result.LockDuration.TotalMilliseconds);
    }

    internal static async Task<NoContent> AcknowledgeAsync(ApiCall call, string group)
    {
        call.Require(call.Session.AuthorizeGroup(group));
        AcknowledgeRequest request = await JsonBody.ReadAsync(call, ApiJson.Default.AcknowledgeRequest);
        Outcome outcome = Inputs.Choice<Outcome>("outcome", request.Outcome)!.Value;
        if (request.Reason is not null && outcome is not (Outcome.Release or Outcome.Reject))
            throw ProblemException.Invalid("Only a failure has a reason.", "Send the outcome release or reject.");
        Receipt[] receipts = [.. Inputs.Items("receipts", request.Receipts, MaxRecords)
            .Select(text => Receipts.Parse(text) with { Error = request.Reason })];
        RouteError?[] errors =
            await call.MeterAsync(() => Worker(call, group).SettleAsync(receipts, (Settlement)outcome));
        int first = Array.FindIndex(errors, error => error is not null);
        return first < 0 ? TypedResults.NoContent() : throw KafkaErrors.Of(
            errors[first], $"receipts[{first}]: {errors[first]!.Message}",
            [.. receipts.Zip(errors, (receipt, error) => ItemResult.Of(receipt.Partition, receipt.Offset, error))]);
    }

    private static PullConsumer Worker(ApiCall call, string group, ReceiveRequest? request = null) =>
        new(call.Session, call.Context, "http", call.Services.Consumers, group)
        {
            Name = request?.Consumer,
            IsExclusive = request is { Exclusive: true },
        };

    private static bool HasOwnTopic(ApiCall call, string group) =>
        call.Services.Cluster.Image.FindQueue(group) is not null || QueueImage.SenderByName(group) is not null;
}

/// <summary>The settlements that the API offers.</summary>
internal enum Outcome
{
    Accept = Settlement.Accept,
    Release = Settlement.Release,
    Reject = Settlement.Reject,
    Renew = Settlement.Renew,
}

internal sealed record ReceiveRequest(
    [property: Description("Default: the queue's own topic.")] string? Topic = null,
    [property: Description("1 to 1000.")] int Limit = 1,
    [property: Description("0 to 60000.")] int WaitMs = 0,
    [property: Description("text, json, base64 or schema.")] string Encoding = "text",
    [property: Description("With the schema encoding: adds the stored bytes to every record.")] bool Original = false,
    [property: Description("A JMS selector over the headers. Other records stay queued.")] string? Selector = null,
    [property: Description("A name for the worker, which keeps it active between requests.")] string? Consumer = null,
    [property: Description("The named worker must be the queue's only consumer.")] bool Exclusive = false);

internal sealed record AcknowledgeRequest(
    IReadOnlyList<string> Receipts,
    [property: Description("accept, release, reject or renew.")] string Outcome = "accept",
    [property: Description("The worker's error. A dead letter carries its first 512 bytes.")] string? Reason = null);

internal sealed record ReceiveResult(IReadOnlyList<QueueRecord> Records, int LockDurationMs);

internal sealed record QueueRecord : RecordInfo
{
    [SetsRequiredMembers]
    public QueueRecord(RecordInfo record, string receipt, int deliveryCount)
        : base(record) => (Receipt, DeliveryCount) = (receipt, deliveryCount);

    public string Receipt { get; }

    public int DeliveryCount { get; }
}
