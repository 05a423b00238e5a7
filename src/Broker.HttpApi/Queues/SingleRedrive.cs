using Broker.Client;
using Broker.Client.Queues;
using Broker.HttpApi.Errors;
using Broker.HttpApi.Pipeline;
using Broker.HttpApi.Records;
using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Model.Quotas;
using Broker.Protocol;
using Broker.Server.Security;

namespace Broker.HttpApi.Queues;

/// <summary>Redrives the one dead letter that a request names by partition and offset.</summary>
internal static class SingleRedrive
{
    public static async Task<RedriveResult> RunAsync(ApiCall call, string group, RedriveRequest request)
    {
        call.Require(request.DryRun ? AclOperation.Describe : AclOperation.Read, Resource.Group(group));
        if (request is not { Partition: { } partition, Offset: { } offset, Limit: null })
            throw ProblemException.Invalid("The record is ambiguous.", "Send partition and offset, without limit.");

        string source = request.DeadLetterTopic ?? DeadLetterTopicOf(call, group);
        if (source == request.TargetTopic)
            throw ProblemException.Invalid("The target is the dead-letter topic itself.", "Name another target.");

        ConsumedRecord<byte[], byte[]> record =
            await ReadAsync(call, source, partition, Inputs.InRange("offset", offset, 0, long.MaxValue));
        string position = $"{record.Partition} at offset {offset}";
        if (!request.DryRun)
            call.Services.Audit.Changed(call.Context, "StartRedrive", $"{Resource.Group(group)}", position);

        RedriveOptions options = new() { TargetTopic = request.TargetTopic, DryRun = request.DryRun };
        Redrive redrive = new(call.Client, call.Client.Options, group, source, options);
        return await redrive.CopyOneAsync(record, call.Token)
            ? new RedriveResult(source, Redriven: 1, Skipped: 0, IsComplete: true)
            : throw ProblemException.Invalid(
                $"The record in {position} is not a dead letter of '{group}', or it has only its origin.",
                "Check its broker-dlq-group and broker-dlq-omitted headers.");
    }

    private static string DeadLetterTopicOf(ApiCall call, string group)
    {
        call.Require(AclOperation.DescribeConfigs, Resource.Group(group));
        return call.Services.Options.Groups.Share.For(group, call.Services.Cluster.Image).DeadLetterTopic
            ?? throw ProblemException.Invalid($"'{group}' has no dead-letter topic.", "Send deadLetterTopic.");
    }

    private static async Task<ConsumedRecord<byte[], byte[]>> ReadAsync(
        ApiCall call, string topic, int partition, long offset)
    {
        TopicImage image = await call.RequireTopicAsync(topic, AclOperation.Read);
        call.RequireQuota(ClientQuota.ConsumerByteRate);
        ReadCursor cursor = new(image.Id, Inputs.Partition(image, partition), [offset]);
        RecordFormatter bytes = new(call, topic, PayloadEncoding.Base64, keepsOriginal: false);
        TopicReader reader = new(call, topic, cursor, bytes, Isolation.ReadCommitted);

        // A read at a deleted or aborted offset returns a later record.
        if ((await reader.ReadAsync(1, TimeSpan.Zero)).Records is not [var found] || found.Offset != offset)
            throw KafkaErrors.Of(ErrorCode.ResourceNotFound, $"{topic}-{partition} has no record at offset {offset}.");

        return new()
        {
            Partition = new(topic, partition),
            Offset = new Offset(offset),
            Key = found.Key.Bytes!,
            Value = found.Value.Bytes!,
            Headers = [.. found.Headers.Select(header => KeyValuePair.Create(header.Key, header.Value.Bytes))],
        };
    }
}
