using System.Collections.Immutable;
using System.Text.Json;
using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Exchanges.Policies;
using Broker.Metadata.Fields;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Exchanges;
using Broker.Server.Exchanges.Messaging;
using Broker.Server.Exchanges.Services;
using Broker.Server.Routing.Calls;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Exchanges.Admin;

/// <summary>Runs admin operations through the sessions that AMQP 0-9-1 connections use too. Thread-safe.</summary>
internal sealed class ExchangeAdmin(
    TopologyService topology, TopologyLog log, TopologyAccess access, LeaderCalls leaders)
{
    /// <summary>Indexed by <see cref="BindingKind"/>.</summary>
    public static readonly ImmutableArray<string> DestinationTypes =
        [BindingDefinition.Queue, BindingDefinition.Exchange, BindingDefinition.Topic];

    public void AddTo(AdminService admin)
    {
        Declare(ExchangeOperations.DeclareHost, DeclareHostAsync);
        Add(ExchangeOperations.DeleteHost, DeleteHostAsync);
        Declare(ExchangeOperations.Declare, DeclareAsync);
        Add(ExchangeOperations.Delete, DeleteAsync);
        Declare(ExchangeOperations.DeclareQueue, DeclareQueueAsync);
        Add(ExchangeOperations.DeleteQueue, DeleteQueueAsync);
        Declare(ExchangeOperations.Bind, BindAsync);
        Add(ExchangeOperations.Unbind, UnbindAsync);
        admin.Add(ExchangeOperations.ChangePolicies, new PolicyAdmin(log, access).RunAsync);

        void Add<T>(AdminOperation<T, DeclarationResponse> operation, Func<CallContext, T, Task<bool>> run)
            where T : class => admin.Add(operation, async (call, request) => new(await run(call, request)));

        // The serializer does not enforce that a value of a generic type is not null.
        void Declare<T>(
            AdminOperation<DeclareRequest<T>, DeclarationResponse> operation,
            Func<CallContext, T, bool, Task<bool>> run)
            where T : class => Add(operation, (call, it) => run(
                call, it.Definition ?? throw AdminException.Invalid("the definition is null"), it.ValidateOnly));
    }

    /// <summary>The arguments or headers of a request.</summary>
    public static FieldTable TableOf(IReadOnlyDictionary<string, JsonElement>? json)
    {
        try
        {
            return FieldJson.ToTable(json);
        }
        catch (FormatException invalid)
        {
            throw AdminException.Invalid(invalid.Message);
        }
    }

    public static BindingKind KindOf(BindingDefinition binding) =>
        DestinationTypes.IndexOf(binding.DestinationType) is >= 0 and int kind
            ? (BindingKind)kind
            : throw AdminException.Invalid("the destination type must be queue, exchange or topic");

    /// <summary>
    /// A listed queue can be declared again. If policies supply its listed values here too, it gets no copy of them,
    /// which would outlast a change of those policies.
    /// </summary>
    private static FieldTable OwnPolicyOf(QueueDefinition queue, ClusterImage image)
    {
        QueueDeclaration? own = image.FindQueue(queue.VirtualHost, queue.Name)?.Declaration;
        FieldTable given = TableOf(queue.Policy);

        // Its policies may have changed since it was listed.
        if (own is not null && queue.DeclaredPolicy is not null && TableOf(queue.DeclaredPolicy) == own.Policy
            && own.Policy.Fields.All(each => !given[each.Name].IsMissing))
        {
            return own.Policy;
        }

        if (own is null && queue.DeclaredPolicy is not null)
        {
            own = new(queue.VirtualHost, queue.Name, Arguments: TableOf(queue.Arguments))
            {
                Policy = TableOf(queue.DeclaredPolicy),
            };
            own = own with { Applied = image.Topology.SelectPolicies(own) };
        }

        return own is not null && PolicyArguments.Of(own) == given ? own.Policy : given;
    }

    private async Task<bool> DeclareHostAsync(CallContext call, VirtualHostDefinition host, bool validateOnly)
    {
        access.Require(call, AclOperation.Alter, Resource.Cluster);
        await log.RefreshAsync(call);
        TopologyRecord change = host is { DefaultQueueType: null, Description: null, Tags: null }
            ? new VirtualHostDeclaration(host.Name)
            : new VirtualHostConfigured(host.Name, host.DefaultQueueType, host.Description, host.Tags?.ToArray());
        return await log.ChangeAsync(call, change, validateOnly);
    }

    private async Task<bool> DeleteHostAsync(CallContext call, VirtualHostDefinition host)
    {
        access.Require(call, AclOperation.Alter, Resource.Cluster);
        await log.RefreshAsync(call);
        return await log.ChangeAsync(call, new DeclarationRemoved(new VirtualHostDeclaration(host.Name)));
    }

    private async Task<bool> DeclareAsync(CallContext call, ExchangeDefinition exchange, bool validateOnly)
    {
        TopologySession session = await topology.OpenForAdminAsync(call, exchange.VirtualHost, validateOnly);
        return await session.DeclareExchangeAsync(
            exchange.Name, exchange.Type, exchange.Durable, exchange.AutoDelete, exchange.Internal,
            TableOf(exchange.Arguments));
    }

    private async Task<bool> DeleteAsync(CallContext call, RemoveDeclarationRequest request)
    {
        TopologySession session = await topology.OpenForAdminAsync(call, request.VirtualHost);
        try
        {
            return await session.DeleteExchangeAsync(request.Name, !request.Force, keepsDelayed: !request.Force);
        }
        catch (ReplyException e) when (e.Cause?.Reason is RefusalReason.InvalidRequest or RefusalReason.NotEmpty)
        {
            // The planner refuses an exchange with bindings as an invalid request, which a broker of 1.4.0 understands.
            (RefusalReason reason, string remedy) = e.Cause.Reason == RefusalReason.NotEmpty
                ? (RefusalReason.NotEmpty, "wait for its delays")
                : (RefusalReason.InUse, "remove its bindings");
            throw new AdminException(ErrorCode.PolicyViolation, $"{e.Message}; {remedy}", new(reason, request.Name));
        }
    }

    private async Task<bool> DeclareQueueAsync(CallContext call, QueueDefinition queue, bool validateOnly)
    {
        if (queue.Name.AsSpan().Trim("\r\n").IsEmpty || queue.Exclusive)
            throw AdminException.Invalid("only a connection can declare an exclusive queue, or one without a name");
        TopologySession session = await topology.OpenForAdminAsync(call, queue.VirtualHost, validateOnly);
        QueueSpec spec = new(queue.Name, queue.Durable, false, queue.AutoDelete, TableOf(queue.Arguments))
        {
            Policy = OwnPolicyOf(queue, log.Image),
        };
        return (await session.DeclareQueueAsync(spec)).IsNew;
    }

    private async Task<bool> DeleteQueueAsync(CallContext call, RemoveDeclarationRequest request)
    {
        TopologySession session = await topology.OpenForAdminAsync(call, request.VirtualHost);
        if (await session.LookUpAsync(request.Name, AclOperation.Delete) is not { } queue)
            return false;

        CallContext authorized = call with { IsAuthorized = true };
        if (queue.Kind.IsInMemory && !request.Force
            && await QueueDirectory.EndAsync(leaders, authorized, queue, ifUnused: false, ifEmpty: true) is null)
        {
            throw new AdminException(
                ErrorCode.PolicyViolation, $"{queue} cannot be checked by its broker, and may have messages",
                new(RefusalReason.NotEmpty, queue.Name));
        }

        await session.DeleteQueueAsync(queue, ifEmpty: !request.Force);
        return true;
    }

    private async Task<bool> BindAsync(CallContext call, BindingDefinition binding, bool validateOnly)
    {
        TopologySession session = await topology.OpenForAdminAsync(call, binding.VirtualHost, validateOnly);
        return await session.BindAsync(
            binding.Source, KindOf(binding), binding.Destination, binding.RoutingKey, ArgumentsOf(log.Image, binding));
    }

    private async Task<bool> UnbindAsync(CallContext call, BindingDefinition binding)
    {
        TopologySession session = await topology.OpenForAdminAsync(call, binding.VirtualHost);
        return await session.UnbindAsync(
            binding.Source, KindOf(binding), binding.Destination, binding.RoutingKey, ArgumentsOf(log.Image, binding));
    }

    /// <summary>JSON has fewer types, so a listed binding stands for the stored one that it came from.</summary>
    public static FieldTable ArgumentsOf(ClusterImage image, BindingDefinition binding)
    {
        FieldTable given = TableOf(binding.Arguments);
        ExchangeImage? source = given.IsEmpty ? null : image.Topology.FindExchange(binding.VirtualHost, binding.Source);
        return source?.BindingsTo(binding.Destination).FirstOrDefault(each =>
            (each.RoutingKey, each.Kind) == (binding.RoutingKey, KindOf(binding))
            && FieldJson.ToTable(FieldJson.FromTable(each.Arguments)) == given)?.Arguments ?? given;
    }
}
