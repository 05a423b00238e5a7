using System.Text.Json;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Replication;
using Broker.Server.Exchanges.Services;
using Broker.Server.Security;

namespace Broker.Server.Services;

/// <summary>
/// The one entry point to the admin operations, for every protocol. Any broker runs any operation. Each operation
/// authorizes its caller, audits its changes, and fails with an <see cref="AdminException"/>. Thread-safe once open.
/// </summary>
internal sealed class AdminService
{
    private readonly Dictionary<string, IEntry> _operations = [];
    private readonly TaskCompletionSource _open = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private interface IEntry
    {
        int MaxRequestBytes { get; }

        Task<byte[]> RunAsync(CallContext call, ReadOnlyMemory<byte> request, ReadOnlyMemory<byte>? payload);
    }

    public IEnumerable<string> Names => _operations.Keys;

    /// <summary>Only during startup, before <see cref="Open"/>.</summary>
    public void Add<TRequest, TResponse>(
        AdminOperation<TRequest, TResponse> operation, Func<CallContext, TRequest, Task<TResponse>> run)
        where TRequest : class
        where TResponse : class => _operations.Add(operation.Name, new Entry<TRequest, TResponse>(operation, run));

    /// <summary>Calls wait until now, or a client would take a starting broker for one without the operation.</summary>
    public void Open() => _open.SetResult();

    public async Task<TResponse> RunAsync<TRequest, TResponse>(
        CallContext call, AdminOperation<TRequest, TResponse> operation, TRequest request)
        where TRequest : class
        where TResponse : class =>
        await ((Entry<TRequest, TResponse>)await FindAsync(call, operation.Name)).RunAsync(call, request);

    /// <summary>Runs an operation whose request and response are JSON.</summary>
    /// <param name="payload">For a request that is an <see cref="IAdminPayload"/>.</param>
    public async Task<byte[]> RunAsync(
        CallContext call, string operation, ReadOnlyMemory<byte> request, ReadOnlyMemory<byte>? payload = null) =>
        await (await FindAsync(call, operation)).RunAsync(call, request, payload);

    public async ValueTask<int> MaxRequestBytesAsync(CallContext call, string operation) =>
        (await FindAsync(call, operation)).MaxRequestBytes;

    private async ValueTask<IEntry> FindAsync(CallContext call, string operation)
    {
        await _open.Task.OrCancelledAsync(call.Cancellation);
        return _operations.GetValueOrDefault(operation) ?? throw new AdminException(
            ErrorCode.UnsupportedVersion, $"This broker has no operation {AuditLog.Quote(operation)}. Upgrade it.");
    }

    private sealed record Entry<TRequest, TResponse>(
        AdminOperation<TRequest, TResponse> Operation, Func<CallContext, TRequest, Task<TResponse>> Run) : IEntry
        where TRequest : class
        where TResponse : class
    {
        public int MaxRequestBytes => Operation.MaxRequestBytes;

        public async Task<byte[]> RunAsync(
            CallContext call, ReadOnlyMemory<byte> request, ReadOnlyMemory<byte>? payload)
        {
            TRequest decoded = Decode(request.Span);
            (decoded as IAdminPayload)?.Payload = payload;
            return JsonSerializer.SerializeToUtf8Bytes(await RunAsync(call, decoded), Operation.Response);
        }

        public async Task<TResponse> RunAsync(CallContext call, TRequest request)
        {
            try
            {
                return await Run(call, request);
            }
            catch (ReplyException refusal)
            {
                // An operation on a virtual host shares its checks with AMQP 0-9-1.
                throw new AdminException(refusal.Result) { Reply = refusal.Code };
            }
        }

        private TRequest Decode(ReadOnlySpan<byte> request)
        {
            try
            {
                return JsonSerializer.Deserialize(request, Operation.Request) ?? throw new JsonException("It is null.");
            }
            catch (JsonException malformed)
            {
                throw new AdminException(
                    ErrorCode.InvalidRequest, $"The {Operation.Name} request is malformed. {malformed.Message}");
            }
        }
    }
}
