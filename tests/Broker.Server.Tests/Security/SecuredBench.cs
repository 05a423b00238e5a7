using System.Reflection;
using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Departing;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Network.Frames;
using Broker.Server.Tests.Handlers;
using Microsoft.Extensions.Logging.Abstractions;

namespace Broker.Server.Tests.Security;

/// <summary>Handlers with the authorizer on, and requests of any API, generated from the catalogue.</summary>
internal static class SecuredBench
{
    public const string AuthorizerOn = "--authorizer.class.name=StandardAuthorizer";

    /// <summary>Every name in a generated request: topic, group and transactional id.</summary>
    public const string Name = "orders";

    public static AclBinding OnTopic(AclOperation operation, string name = Name) =>
        new("User:alice", operation, AclResourceType.Topic, name);

    public static AclBinding OnGroup(AclOperation operation) =>
        new("User:alice", operation, AclResourceType.Group, Name);

    public static AclBinding OnTransaction(AclOperation operation) =>
        new("User:alice", operation, AclResourceType.TransactionalId, Name);

    public static AclBinding OnCluster(AclOperation operation) =>
        new("User:alice", operation, AclResourceType.Cluster, AclBinding.ClusterName);

    /// <summary>Logs in as alice, and replaces all ACLs.</summary>
    public static void Grant(HandlerBench bench, params IEnumerable<AclBinding> acls)
    {
        bench.Session.Client = bench.Session.Client with { Principal = new("alice"), Address = "192.0.2.1" };
        bench.Cluster.Apply(new AccessChanged([.. acls], [.. bench.Cluster.Image.Access.Acls], []));
    }

    /// <summary>A request with one element in every list that the version has.</summary>
    public static IRequest RequestOf(ApiKey api, short version, TopicId topic)
    {
        var request = (IRequest)New($"{ApiMetrics.NameOf(api)}Request");
        Fill(request);

        // A request that opens a share session cannot acknowledge.
        (request as ShareFetchRequest)?.Topics[0].Partitions[0].AcknowledgementBatches.Clear();
        if (request is StreamsGroupHeartbeatRequest streams)
            streams.Topology = new() { Subtopologies = { new() { SourceTopics = { Name } } } };
        return request;

        void Fill(object part)
        {
            foreach (PropertyInfo field in part.GetType().GetProperties().Where(field => field.Name != "ApiKey"))
            {
                Type type = field.PropertyType;
                object? before = field.GetValue(part);
                if (type.GetMethod("Clear") is { } clear)
                {
                    object list = before ?? Activator.CreateInstance(type)!;
                    Type item = type.GenericTypeArguments[0];
                    object element = item == typeof(string) ? Name : Activator.CreateInstance(item)!;
                    type.GetMethod("Add", [item])!.Invoke(list, [element]);
                    if (before is null)
                        field.SetValue(part, list);
                    if (!CanEncode(request, version))
                        clear.Invoke(list, []);
                    else if (element is IMessagePart)
                        Fill(element);
                }
                else if (ValueOf(api, field, topic) is { } value)
                {
                    field.SetValue(part, value);
                }

                if (!CanEncode(request, version))
                    field.SetValue(part, before);
            }
        }
    }

    /// <summary>Sends a request, directly or as forwarded by a broker, and returns its errors and bytes.</summary>
    public static async Task<(List<ErrorCode> Errors, byte[] Bytes)> SendAsync(
        HandlerBench bench, IRequest request, short version, bool isForwarded = false)
    {
        RequestFrame frame = HandlerBench.FrameOf(request, version, 1);
        byte[] bytes;
        if (isForwarded)
        {
            byte[] envelope = ForwardingEnvelope.Wrap(bench.Session.Client, frame.Memory.Span);
            frame.Release();
            var peer = new ForwardedRequests(bench.Dispatcher, NullLogger.Instance);
            bytes = (await peer.AnswerAsync(new BrokerId(2), envelope)).ToArray();
        }
        else
        {
            ResponseFrame written = (await bench.Dispatcher.HandleAsync(bench.Session, frame))!;
            bytes = written.Writer.ToArray()[4..];
            written.Release();
        }

        var reader = new ProtocolReader(bytes);
        ResponseHeader.Read(ref reader, ApiCatalogue.Of(request.ApiKey), version);
        var response = (IResponse)New($"{ApiMetrics.NameOf(request.ApiKey)}Response");
        response.Read(ref reader, version);
        List<ErrorCode> errors = [];
        response.ForEachError(errors.Add);
        return (errors, bytes);
    }

    private static object New(string message) =>
        Activator.CreateInstance(typeof(ApiKey).Assembly.GetType($"Broker.Protocol.Messages.{message}", true)!)!;

    private static object? ValueOf(ApiKey api, PropertyInfo field, TopicId topic) => field.Name switch
    {
        "Acks" => (short)-1,
        "ResourceType" => (sbyte)AclResourceType.Topic,
        "Feature" => BrokerFeature.Name,
        "TopicId" when api != ApiKey.DeleteTopics => topic,
        _ => field.PropertyType == typeof(string) ? Name : null,
    };

    private static bool CanEncode(IRequest request, short version)
    {
        using var writer = new ProtocolWriter();
        return Xunit.Record.Exception(() => request.Write(writer, version)) is null;
    }
}
