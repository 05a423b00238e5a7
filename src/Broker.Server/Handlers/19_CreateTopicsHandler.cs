using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Controller;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Security;
using Broker.Server.Services;
using Broker.Server.Services.Configs;
using Answers = Broker.Server.Handlers.Dispatch.Exchange<
    Broker.Protocol.Messages.CreateTopicsRequest, Broker.Protocol.Messages.CreateTopicsResponse>;

namespace Broker.Server.Handlers;

/// <summary>
/// CreateTopics, versions 2 to 7, on any broker. Responds when all partitions have leaders, so that a client can
/// produce at once. -1 selects the cluster's defaults in every version, not only from 4 on.
/// </summary>
internal sealed class CreateTopicsHandler(TopicService topics, ConfigService configs)
    : MessageHandler<CreateTopicsRequest, CreateTopicsResponse>(ApiKey.CreateTopics)
{
    protected override async ValueTask<bool> AnswerAsync(Answers exchange, RequestContext context)
    {
        CreateTopicsRequest request = exchange.Request;
        CallContext call = context.CallToMutate(request.TimeoutMs, firstRetrying: 6);
        TopicWish[] specs = [.. request.Topics.Select(WishOf)];
        ChangeResult[] results = await topics.CreateAsync(call, specs, request.ValidateOnly);
        context.ThrottleMutations(call, results);
        using var shared = new SharedParts<Config>(context.Version, PartOf);
        for (int i = 0; i < specs.Length; i++)
        {
            CreateTopicsResponse.CreatableTopicResult result = exchange.Response.Topics.Add();
            (result.Name, (result.ErrorCode, result.ErrorMessage)) = (specs[i].Name, results[i]);
            (result.ErrorReason, result.ErrorSubject) = ErrorCause.ToWire(results[i].Cause);
            if (results[i].Decision is { Fault: ControllerFault.None or ControllerFault.TimedOut } created)
                Fill(result, created, configs.OfNewTopic(call, specs[i]), shared);
        }

        return true;
    }

    private static TopicWish WishOf(CreateTopicsRequest.CreatableTopic topic) => new(
        topic.Name,
        TopicId.Empty,
        topic.NumPartitions,
        topic.ReplicationFactor,
        [.. topic.Assignments.Select(
            assignment => new PartitionAssignment(assignment.PartitionIndex, [.. assignment.BrokerIds]))],
        [.. topic.Configs.Select(config => KeyValuePair.Create(config.Name, config.Value))]);

    private static void Fill(
        CreateTopicsResponse.CreatableTopicResult result,
        TopicAnswer created,
        IEnumerable<TopicConfigEntry>? entries,
        SharedParts<Config> shared)
    {
        result.TopicId = created.Id;
        if (entries is null)
        {
            result.TopicConfigErrorCode = ErrorCode.TopicAuthorizationFailed;
            return;
        }

        result.NumPartitions = created.Partitions;
        result.ReplicationFactor = (short)created.ReplicationFactor;
        result.Configs ??= new();
        result.Configs.Encoded = shared.Encode(
            entries.Select(entry => new Config(entry.Definition.Name, entry.Value, entry.Source, entry.IsReadOnly)));
    }

    private static CreateTopicsResponse.CreatableTopicConfigs PartOf(Config config) => new()
    {
        Name = config.Name,
        Value = config.Value,
        ConfigSource = config.Source,
        ReadOnly = config.IsReadOnly,
    };

    private sealed record Config(string Name, string? Value, sbyte Source, bool IsReadOnly);
}
