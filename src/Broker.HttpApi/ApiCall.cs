using System.Diagnostics;
using Broker.Client;
using Broker.HttpApi.Errors;
using Broker.HttpApi.Pipeline;
using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Model.Quotas;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Replication;
using Broker.Server;
using Broker.Server.Admin;
using Broker.Server.Extensions;
using Broker.Server.Http;
using Broker.Server.Routing;
using Broker.Server.Security;
using Broker.Server.Services;
using Broker.Storage;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.Extensions.DependencyInjection;

namespace Broker.HttpApi;

/// <summary>One authenticated API request. Route handlers take it as a parameter.</summary>
internal sealed class ApiCall
{
    /// <summary>A waiting request takes one more place for this many bytes of headers, or partitions.</summary>
    private const int HeadBytesPerPlace = 8 << 10, PartitionsPerPlace = 64;

    private static readonly TimeSpan CatchUpTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MemoryTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan MemoryRetry = TimeSpan.FromMilliseconds(10);

    private readonly Lazy<CallerClient> _lease;
    private readonly ClientPool _clients;
    private readonly RequestAdmission _admission;
    private ICallerSession? _session;
    private long _reserved;
    private int _places;
    private bool _isAdmin;

    internal ApiCall(
        HttpContext http, BrokerNode node, CallContext context, ClientPool clients, RequestAdmission admission)
    {
        (Http, Node, Services, Context, Limits) = (http, node, node.Host!, context, admission.Limits);
        (_clients, _admission) = (clients, admission);
        _lease = new(() =>
        {
            BeginAdmin();
            return clients.Rent(Services, context);
        });
    }

    /// <summary>The broker that received the request.</summary>
    public BrokerNode Node { get; }

    /// <summary>Reaches every broker as the caller. Valid until the request ends; do not dispose it.</summary>
    public BrokerClient Client => Lease.Client;

    /// <summary>Cancelled when the caller disconnects.</summary>
    public CancellationToken Token => Context.Cancellation;

    internal HttpContext Http { get; }

    internal CallContext Context { get; }

    internal string UserName => Context.Principal.Name;

    internal HttpApiLimits Limits { get; }

    internal ExtensionHost Services { get; }

    internal ResourceAdmins Admin => Services.Resources;

    internal PeerMesh Mesh => Services.Mesh;

    internal CallerClient Lease => _lease.Value;

    internal bool HasLease => _lease.IsValueCreated;

    /// <summary>For records and acknowledgements. It ends with the request, and its locks outlive it.</summary>
    internal ICallerSession Session => _session ??= OpenSession(Context.Timeout);

    private int MaxAdminRequests => Limits.MaxAdminRequests(Services.Cluster.Image.Brokers.Count);

    /// <summary>The call of a request under <c>/api</c>.</summary>
    public static ApiCall Of(HttpContext context) => context.Features.GetRequiredFeature<ApiCall>();

    /// <summary>Called by ASP.NET Core to bind a handler's parameter.</summary>
    public static ValueTask<ApiCall?> BindAsync(HttpContext context) => new(Of(context));

    internal T Resolve<T>()
        where T : notnull => Http.RequestServices.GetRequiredService<T>();

    internal Task<TResponse> RunAsync<TRequest, TResponse>(
        AdminOperation<TRequest, TResponse> operation, TRequest request)
        where TRequest : class
        where TResponse : class =>
        RunAsync(caller => Services.Admin.RunAsync(caller with { Timeout = TopicAdmin.Timeout }, operation, request));

    /// <summary>Calls a service, within the limit on administrative requests and the request-time quota.</summary>
    internal Task<T> RunAsync<T>(Func<CallContext, Task<T>> service)
    {
        BeginAdmin();
        return MeterAsync(() => service(Context));
    }

    internal Task<NoContent> RunAsync(Func<CallContext, Task> service) => RunAsync<NoContent>(async caller =>
    {
        await service(caller);
        return TypedResults.NoContent();
    });

    internal void RequireCluster(AclOperation operation) => Require(operation, Resource.Cluster);

    internal void Require(AclOperation operation, Resource resource)
    {
        if (Services.Authorizer.Denies(Context, operation, resource))
            throw KafkaErrors.Of(resource.DenialCode, $"{Context.Principal} lacks {operation} on {resource}.");
    }

    /// <summary>Throws a routed call's error, if it has one.</summary>
    internal void Require(RouteError? error)
    {
        if (error is null)
            return;
        throw error.Code == ErrorCode.ThrottlingQuotaExceeded ? ProblemException.Overloaded(error.Message)
            : error.Code == ErrorCode.BrokerNotAvailable && !Node.IsReady ? ApiPipeline.NotReady()
            : KafkaErrors.Of(error);
    }

    internal ICallerSession OpenSession(TimeSpan timeout) =>
        Services.Router.Open(Context with { Timeout = timeout });

    internal async ValueTask<Destination> ResolveAsync(string topic, AclOperation operation)
    {
        (Destination? found, RouteError? error) = await Session.ResolveAsync(topic, operation);
        Require(error);
        return found!;
    }

    /// <summary>Throws the result's error, or charges the quota and the memory for its records and JSON.</summary>
    internal void Accept(FetchResult result)
    {
        Token.ThrowIfCancellationRequested();
        Require(result.Error);
        long bytes = result.Records.Sum(record => record.Size);
        Reserve(3 * bytes);
        Charge(ClientQuota.ConsumerByteRate, bytes);
    }

    /// <summary>From now on the request counts as waiting for records, instead of as in progress.</summary>
    internal void BeginWait(int partitions = 0)
    {
        if (_places > 0)
            return;
        int head = Http.Request.Headers.Sum(header => header.Key.Length + header.Value.ToString().Length + 64)
            + Http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget.Length;
        int places = 1 + (head / HeadBytesPerPlace) + (partitions / PartitionsPerPlace);
        _admission.BeginWait(Context.Principal, places);
        _places = places;
        Http.Features.GetRequiredFeature<ConnectionUse>().HasWaited = true;
    }

    /// <summary>Returns everything that an admitted request holds.</summary>
    internal void End()
    {
        _session?.Dispose();
        ReleaseMemory();
        if (HasLease)
            _clients.Return(Lease, MaxAdminRequests);
        if (_isAdmin)
            _admission.EndAdmin();
        _admission.Leave(Context.Principal, _places);
    }

    /// <summary>Authorizes first, so that a denied caller cannot learn which topics exist.</summary>
    internal async ValueTask<TopicImage> RequireTopicAsync(string name, AclOperation operation)
    {
        Require(operation, Resource.Topic(name));
        if (Services.Cluster.Image.FindTopic(name) is { } known)
            return known;
        if (TopicNames.Check(name) is { } invalid)
            throw KafkaErrors.Of(ErrorCode.InvalidTopicException, invalid.Message);
        await CatchUpAsync();
        return Services.Cluster.Image.FindTopic(name)
            ?? throw (Services.Cluster.IsInMinority
                ? KafkaErrors.Of(RouteError.CutOff)
                : KafkaErrors.Of(ErrorCode.UnknownTopicOrPartition, $"Topic '{name}' does not exist."));
    }

    internal string[] OperationsOn(Resource resource) =>
        [.. resource.Operations.Where(each => Services.Authorizer.Allows(Context, each, resource)).Select(o => $"{o}")];

    /// <summary>Waits briefly for committed metadata, so that the caller's next request sees its change.</summary>
    internal async Task CatchUpAsync() => await Services.Cluster.BarrierAsync(CatchUpTimeout, Token);

    internal Task<NoContent> ChangeAsync(Func<CallContext, Task> service) => ChangeAsync(RunAsync(service));

    /// <summary>For a service that returns its error.</summary>
    internal Task<NoContent> ChangeAsync(Func<CallContext, Task<ChangeResult>> service) =>
        ChangeAsync(async caller => AdminException.ThrowIfFailed(await service(caller)));

    internal async Task<NoContent> ChangeAsync(Task metadataChange)
    {
        await metadataChange;
        await CatchUpAsync();
        return TypedResults.NoContent();
    }

    /// <summary>Replaces the request's reservation. It holds none while it waits, so it cannot deadlock.</summary>
    internal async ValueTask ReserveAsync(long bytes)
    {
        ReleaseMemory();
        for (long start = Stopwatch.GetTimestamp(); !TryReserve();)
        {
            if (Stopwatch.GetElapsedTime(start) >= MemoryTimeout)
                throw ProblemException.Overloaded("Other HTTP requests are using all memory of the API.");
            await Task.Delay(MemoryRetry, Token);
        }

        _reserved = bytes;

        // A request that waits for the budget must not use up the heap's headroom with each attempt.
        bool TryReserve() =>
            (Limits.Memory.IsFull || HeapPressure.OfProcess.TryAdmit(ClientProtocol.Http, bytes))
            && Limits.Memory.TryReserve(bytes);
    }

    /// <summary>Adds to the reservation of a request that has already waited for memory.</summary>
    internal void Reserve(long bytes)
    {
        Limits.Memory.Reserve(bytes);
        _reserved += bytes;
    }

    internal void ReleaseMemory() => Limits.Memory.Release(Interlocked.Exchange(ref _reserved, 0));

    /// <summary>
    /// Applies the request-time quota to a call. As for a Kafka request, the time until it first waits counts,
    /// and a caller over its quota is delayed.
    /// </summary>
    internal async Task<T> MeterAsync<T>(Func<Task<T>> routed)
    {
        if (Charge(ClientQuota.RequestPercentage, 0) is { TotalMilliseconds: >= 1 } pause)
            await Task.Delay(pause, Token);
        long start = Stopwatch.GetTimestamp();
        Task<T> result = routed();
        Charge(ClientQuota.RequestPercentage, Stopwatch.GetElapsedTime(start).TotalSeconds * 100);
        return await result;
    }

    /// <summary>Records usage of a quota, and returns how long the caller must pause.</summary>
    internal TimeSpan Charge(string quota, double amount) =>
        Services.QuotaLimiter.IsActive ? Services.QuotaLimiter.Charge(Context, quota, amount) : TimeSpan.Zero;

    internal void RequireQuota(string quota)
    {
        if (Charge(quota, 0) is { Ticks: > 0 } pause)
        {
            throw new ProblemException(
                429, "THROTTLING_QUOTA_EXCEEDED", $"{Context.Principal} exceeded its {quota} quota. Nothing was done.",
                "Retry after the seconds in the Retry-After header, or raise the quota with 'broker quota set'.")
            {
                RetryAfter = pause,
            };
        }
    }

    private void BeginAdmin()
    {
        if (!_isAdmin)
            _admission.BeginAdmin(MaxAdminRequests);
        _isAdmin = true;
    }
}
