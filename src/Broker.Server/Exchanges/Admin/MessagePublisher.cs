using System.Text;
using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Fields;
using Broker.Model.Quotas;
using Broker.Protocol;
using Broker.Protocol.Admin.Exchanges;
using Broker.Replication;
using Broker.Server.Exchanges.Messaging;
using Broker.Server.Exchanges.Messaging.Messages;
using Broker.Server.Exchanges.Services;
using Broker.Server.Queues.Admin;
using Broker.Server.Queues.Messaging;
using Broker.Server.Routing;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Exchanges.Admin;

/// <summary>
/// Publishes one message on a channel of its own, so that it meets the same rules as a client's. Thread-safe.
/// </summary>
internal sealed class MessagePublisher(
    TopologyService topology, Lazy<MessageFlow> flow, ConsumerRegistry consumers, Authorizer authorizer,
    TimeProvider time)
{
    private const int MaxBodyBytes = 1 << 20;
    private const int MaxHeaderBytes = 64 << 10;
    private const byte Persistent = 2;

    public Task<MessageRoute> RouteAsync(CallContext call, PublishRequest request) =>
        RunAsync(call, request, publishes: false);

    public Task<MessageRoute> PublishAsync(CallContext call, PublishRequest request) =>
        RunAsync(call, request, publishes: true);

    private static BasicMessage MessageOf(PublishRequest request, FieldTable headers)
    {
        string?[] texts =
        [
            request.Exchange, request.RoutingKey, request.ContentType, request.MessageId, request.CorrelationId,
            request.ReplyTo,
        ];
        ReplyException.ThrowIfInvalid(
            texts.Any(text => Encoding.UTF8.GetByteCount(text ?? "") > TopologyNames.MaxBytes)
                ? $"an exchange name, routing key or property has at most {TopologyNames.MaxBytes} bytes"
            : headers.Encoded.Length > MaxHeaderBytes ? $"the headers have at most {MaxHeaderBytes >> 10} KiB"
            : request.Payload?.Length > MaxBodyBytes ? $"the body has at most {MaxBodyBytes >> 20} MiB; use a client"
            : null);
        BasicProperties properties = new()
        {
            Headers = headers.IsEmpty ? null : headers,
            DeliveryMode = Persistent,
            ContentType = request.ContentType,
            MessageId = request.MessageId,
            CorrelationId = request.CorrelationId,
            ReplyTo = request.ReplyTo,
        };

        // The request's buffer is reused once the call returns, and a write may outlast that.
        return new(request.Exchange, request.RoutingKey, properties.ToBytes(), request.Payload?.ToArray() ?? []);
    }

    private async Task<MessageRoute> RunAsync(CallContext call, PublishRequest request, bool publishes)
    {
        FieldTable headers = ExchangeAdmin.TableOf(request.Headers);
        BasicMessage message = MessageOf(request, headers);

        // The default exchange has no ACL of its own, so it needs access to the virtual host.
        TopologySession session = await (message.Exchange == ""
            ? topology.OpenAsync(call, request.VirtualHost)
            : topology.OpenForAdminAsync(call, request.VirtualHost));
        RouteTarget[] targets = flow.Value.Route(session, message, headers);
        if (publishes)
        {
            CallContext brief = call with { Timeout = call.Timeout / 4 };
            using (ICallerSession caller = flow.Value.Router.Open(call))
                await ByteRates.AwaitAsync(brief, caller, ClientQuota.ProducerByteRate, time);
            if (!await SendAsync(call, session, message))
                targets = [];
        }

        ClusterImage image = flow.Value.Router.Leaders.Cluster.Image;
        return new(
            [.. targets.Where(IsVisible).Select(Describe).OrderBy(each => each.Name, StringComparer.Ordinal)],
            targets.Length);

        bool IsVisible(RouteTarget target) => target.Queue is { } queue
            ? DefinitionListing.Sees(authorizer, call, queue)
            : authorizer.CanSeeTopic(call, target.Topic!.Name);

        RouteDestination Describe(RouteTarget target) => target.Kind.RoutesWhenDue
            ? new(image.QueueOf(target.Queue!).DeadLetterExchange!, "delay", target.Topic!.Name)
            : new(target.Queue?.Name ?? target.Topic!.Name, TypeOf(target.Kind), target.Topic?.Name);

        static string TypeOf(QueueKind kind) => kind.OwnsRecords ? "queue" : "topic";
    }

    /// <returns>False if the message had no destination.</returns>
    private async Task<bool> SendAsync(CallContext call, TopologySession session, BasicMessage message)
    {
        Outcome outcome = new();
        ClientContext client = new(call with { Cancellation = default }, "admin", flow.Value.Router, consumers, time)
        {
            State = new(flow.Value.Unwritten),
            Transit = flow.Value.Unwritten,
            Guard = work => _ = outcome.GuardAsync(work),
        };
        MessageConnection connection = new(flow.Value, client, session, static () => { });
        ChannelPublisher channel = new(connection, outcome) { Confirms = true };
        new Serial().Post(() => client.Guard(PublishOnChannelAsync()));
        if (!await outcome.IsAccepted.WithinAsync(call.Timeout * 0.7, time, call.Cancellation))
        {
            throw new AdminException(
                ErrorCode.RequestTimedOut,
                "A destination has not stored the message yet, and may still do so; see 'broker cluster health'.");
        }

        if (await outcome.IsAccepted)
            return !outcome.IsReturned;
        RouteError cause = channel.LastRefusal!;
        string result = cause.MayHaveSucceeded ? "did not confirm" : "refused";
        throw new AdminException(
            cause, $"A destination {result} the message, and any others may have stored it. {cause.Message}");

        async Task PublishOnChannelAsync()
        {
            try
            {
                await connection.RefreshAsync();
                PendingMessage pending = channel.Prepare(message, isMandatory: true, replyAddress: null);
                channel.Send(pending, channel.Route(pending));
                await Waiting.FirstAsync(outcome.IsAccepted);
            }
            finally
            {
                await channel.CloseAsync(awaitsBlocked: false);
            }
        }
    }

    private sealed class Outcome : IConfirmSink
    {
        private readonly TaskCompletionSource<bool> _confirm = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<bool> IsAccepted => _confirm.Task;

        public bool IsReturned { get; private set; }

        public async Task GuardAsync(Task work)
        {
            try
            {
                await work;
            }
            catch (Exception failure)
            {
                _confirm.TrySetException(failure);
            }
        }

        public void Return(BasicMessage message) => IsReturned = true;

        public void Confirm(ulong sequence, bool multiple, bool isAccepted) => _confirm.TrySetResult(isAccepted);

        public void OnFailed(ReplyException error) => _confirm.TrySetException(error);
    }
}
