using System.Buffers;
using System.Buffers.Binary;
using System.Net.Sockets;
using System.Runtime.ExceptionServices;
using Broker.Client.Features;
using Broker.Client.Security;
using Broker.Client.Telemetry;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Client.Connections;

/// <summary>
/// One connection to one broker. Requests are pipelined and answered in order; any thread may send. It ends at the
/// first thing that goes wrong: whoever waits gets an <see cref="UnreachableException"/>, and the pool makes a new
/// one.
/// </summary>
internal sealed class BrokerConnection : IAsyncDisposable
{
    private const int MaxResponseBytes = 256 << 20;
    private const int TlsAlertRecord = 0x1503;
    private static readonly TimeSpan IdleTime = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan LoginCheckInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MinProbeTimeout = TimeSpan.FromSeconds(1);

    private readonly BrokerSocket _socket = new();
    private readonly ClientOptions _options;
    private readonly NameCache _names;
    private readonly ProtocolWriter _writer = new();
    private readonly SemaphoreSlim _sending = new(1, 1);
    private readonly PendingResponses _pending = new();

    // Never disposed: the thread that closes the connection may cancel it after another one has finished disposal.
    private readonly CancellationTokenSource _closing = new();
    private readonly VersionTable _versions = new();
    private Task _receiving = Task.CompletedTask;
    private Task _following = Task.CompletedTask;
    private volatile bool _hasNewLogin;
    private int _nextCorrelationId;
    private long _throttledUntil;
    private bool _poolsResponses;
    private long? _reauthenticateAt;
    private bool _hasResponded;
    private long _activeAt;
    private TimeSpan _roundTrip;

    private BrokerConnection(HostAndPort address, ClientOptions options, NameCache names)
    {
        _options = options;
        _names = names;
        Address = address;
    }

    public HostAndPort Address { get; }

    public bool IsBroken => _pending.IsClosed;

    public bool HasRequestsInFlight => !_pending.IsEmpty || _sending.CurrentCount == 0;

    /// <summary>Unused for long enough that the network may have dropped it.</summary>
    public bool IsIdle =>
        _options.Clock.GetElapsedTime(Volatile.Read(ref _activeAt)) >= IdleTime && !HasRequestsInFlight;

    public bool IsApacheKafka => _versions.IsApacheKafka;

    /// <summary>Whether the cluster was below the <see cref="LevelFloor"/> when the connection was opened.</summary>
    public bool WasBelowLevelFloor { get; private set; }

    public bool HasProduced { get; private set; }

    /// <summary>The broker's cluster; null until it has reported or confirmed that.</summary>
    public string? ClusterId { get; set; }

    /// <summary>The broker that <see cref="IdentityCheck"/> has confirmed.</summary>
    public BrokerId BrokerId { get; set; } = BrokerId.None;

    /// <summary>The finalized level of the feature <c>transaction.version</c>; 0 if there is none.</summary>
    public short TransactionVersion { get; private set; }

    /// <exception cref="UnreachableException">Nobody listens there, or does not speak Kafka's protocol in time, or
    /// the client was closed meanwhile.</exception>
    /// <exception cref="RequestException">TLS or SASL failed in a way that a retry does not fix.</exception>
    public static async Task<BrokerConnection> OpenAsync(
        HostAndPort address, ClientOptions options, NameCache names, CancellationToken closing)
    {
        SaslOptions? login = CurrentLogin(options);
        BrokerConnection connection;
        try
        {
            connection = await OpenAsync(address, options, login, names, isRetry: false, closing).ConfigureAwait(false);
        }
        catch (RequestException e) when (e.Code == ErrorCode.SaslAuthenticationFailed && login?.File is { } file)
        {
            if (file.AlternativeTo(login, options.Sasl!, options.CreateLogger()) is not { } other)
                throw;
            connection = await OpenAsync(address, options, other, names, isRetry: false, closing).ConfigureAwait(false);
        }

        // Apache Kafka re-authenticates only the sessions that expire.
        if (login?.File is not null && !connection.IsApacheKafka)
            connection._following = connection.FollowLoginAsync(login).Observed();
        return connection;
    }

    private static SaslOptions? CurrentLogin(ClientOptions options) =>
        options.Sasl?.File?.Refresh(options.Sasl, options.CreateLogger()) ?? options.Sasl;

    private static async Task<BrokerConnection> OpenAsync(
        HostAndPort address,
        ClientOptions options,
        SaslOptions? login,
        NameCache names,
        bool isRetry,
        CancellationToken closing)
    {
        using HandshakeTimeout timeout = new(options.ConnectTimeout, options.Clock, closing);
        BrokerConnection connection = new(address, options, names);
        bool isNegotiated = false;
        try
        {
            await connection._socket.ConnectAsync(address, options, timeout).ConfigureAwait(false);
            connection._receiving = connection.ReceiveAsync();
            await connection.NegotiateAsync(timeout).ConfigureAwait(false);
            isNegotiated = true;
            if (login is not null)
                await connection.AuthenticateAsync(login, timeout).ConfigureAwait(false);
            return connection;
        }
        catch (Exception e)
        {
            await connection.DisposeAsync().ConfigureAwait(false);
            if (e is not (SocketException or OperationCanceledException or UnreachableException or IOException
                or ProtocolException))
                throw;
            if (e.InnerException is RequestException mismatch)
                ExceptionDispatchInfo.Throw(mismatch);

            // A client certificate is rejected after the handshake. A broker that crashed does not get this far twice.
            if (e is UnreachableException && connection._socket.IsEncrypted && !isNegotiated)
            {
                return isRetry
                    ? throw TlsHandshake.Failure(
                        address,
                        "the server closed the connection. Either this port is not a client listener, or the client "
                        + "certificate is missing, expired or not trusted; see the broker's log",
                        e)
                    : await OpenAsync(address, options, login, names, isRetry: true, closing).ConfigureAwait(false);
            }

            string cause = e switch
            {
                OperationCanceledException when closing.IsCancellationRequested => "the client was closed",
                OperationCanceledException => $"no response within {options.ConnectTimeout.TotalSeconds:0.#} s",
                _ => e.Message,
            };
            throw new UnreachableException($"no connection to {address}: {cause}", e) { Address = address };
        }
    }

    /// <summary>Sends a request in the highest version that both sides know, and reads its answer.</summary>
    /// <exception cref="UnreachableException">The connection broke; whether the broker acted on the request is not
    /// known.</exception>
    public Task<TResponse> SendAsync<TResponse>(
        IRequestFor<TResponse> request, TimeSpan timeout, CancellationToken token)
        where TResponse : class, IResponse, new() => SendAsync(request, short.MaxValue, timeout, token);

    /// <summary>Sends a request in a version no higher than <paramref name="maxVersion"/>.</summary>
    public async Task<TResponse> SendAsync<TResponse>(
        IRequestFor<TResponse> request, short maxVersion, TimeSpan timeout, CancellationToken token)
        where TResponse : class, IResponse, new()
    {
        short version = Math.Min(maxVersion, _versions.Choose(request));
        IRequest sent = UnbatchedVersions.Convert(request, version);
        ResponseFrame frame = await ExchangeAsync(sent, version, timeout, token).ConfigureAwait(false);
        TResponse response = Decode<TResponse>(frame, request.ApiKey, version);
        if (sent != request)
            UnbatchedVersions.AddBatch(sent, response);
        if (response is MetadataResponse metadata)
            ClusterId ??= metadata.ClusterId;
        return response;
    }

    /// <summary>Sends a request that has no effect, and that a broker serves without waiting.</summary>
    public Task PingAsync(TimeSpan timeout, CancellationToken token) =>
        SendAsync(VersionTable.Request(), timeout, token);

    /// <summary>Whether an idle connection responds about as quickly as when it was opened.</summary>
    public async Task<bool> ProbeAsync(CancellationToken token)
    {
        // The wait has the timeout, because a re-authentication may precede the ping.
        long now = _options.Clock.GetTimestamp();
        TimeSpan throttle = _options.Clock.GetElapsedTime(now, Math.Max(now, Volatile.Read(ref _throttledUntil)));
        Task ping = PingAsync(_options.RequestTimeout, token).Observed();
        await ping.WaitAsync(MinProbeTimeout + (2 * _roundTrip) + throttle, _options.Clock, token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        token.ThrowIfCancellationRequested();
        return ping.IsCompletedSuccessfully;
    }

    /// <summary>Fetches into a pooled buffer, which the response refers to and the caller releases.</summary>
    /// <param name="byName">Whether a topic of its session has no id.</param>
    public async Task<(FetchResponse Response, ResponseBuffer Buffer)> FetchAsync(
        FetchRequest request, bool byName, TimeSpan timeout, CancellationToken token)
    {
        short maxVersion = byName ? VersionTable.LastFetchByName : short.MaxValue;
        var (response, buffer) = await SendPooledAsync(request, timeout, token, maxVersion).ConfigureAwait(false);
        Throttle(response.ThrottleTimeMs);
        return (response, buffer);
    }

    public short VersionOf(ApiKey api) => _versions.Choose(api);

    public bool Supports(ApiKey api) => _versions.Supports(api);

    /// <summary>As <see cref="FetchAsync"/> for any request. The caller applies the throttle time.</summary>
    public async Task<(TResponse Response, ResponseBuffer Buffer)> SendPooledAsync<TResponse>(
        IRequestFor<TResponse> request, TimeSpan timeout, CancellationToken token, short maxVersion = short.MaxValue)
        where TResponse : class, IResponse, new()
    {
        _poolsResponses = true;
        short version = Math.Min(maxVersion, _versions.Choose(request.ApiKey));
        ResponseFrame frame = await ExchangeAsync(request, version, timeout, token).ConfigureAwait(false);
        return (Decode<TResponse>(frame, request.ApiKey, version), new ResponseBuffer(frame.Rented));
    }

    /// <summary>Delays further requests by the throttle time of a response (KIP-219).</summary>
    public void Throttle(int milliseconds)
    {
        if (milliseconds > 0)
        {
            Volatile.Write(ref _throttledUntil, Deadlines.After(_options, TimeSpan.FromMilliseconds(milliseconds)));
            ClientMetrics.Throttled(Address, milliseconds);
        }
    }

    private async Task<ResponseFrame> ExchangeAsync(
        IRequest request, short version, TimeSpan timeout, CancellationToken token)
    {
        long throttledUntil = Volatile.Read(ref _throttledUntil);
        long now = _options.Clock.GetTimestamp();
        if (throttledUntil > now)
        {
            // Closing the connection ends the wait, and the write below then fails.
            await _receiving.WaitAsync(_options.Clock.GetElapsedTime(now, throttledUntil), _options.Clock, token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        Task<ResponseFrame> answer = await WriteAsync(request, version, timeout, token).ConfigureAwait(false);

        // A fetch waits for records by design, and the pool reports the wait for a new connection.
        if (_options.OnWait is not null
            && request.ApiKey is not (ApiKey.Fetch or ApiKey.ShareFetch or ApiKey.ApiVersions))
        {
            string name = (request as AdminRequest)?.Operation ?? $"{request.ApiKey}";
            _ = _options.ReportWhileAsync(answer, $"{Address} to respond to {name}", token);
        }

        ResponseFrame frame;
        try
        {
            frame = await answer.WaitAsync(timeout, _options.Clock, token).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            // Answers come in order: one that is missing holds up all that follow.
            Close(
                new UnreachableException(
                    $"{Address} did not respond to {request.ApiKey} within {timeout.TotalSeconds:0.#} s"
                )
            );
            frame = await answer.ConfigureAwait(false);
        }
        catch (UnreachableException e) when (!_hasResponded && _options.Sasl is null
            && request.ApiKey != ApiKey.SaslHandshake && e.InnerException is IOException or SocketException)
        {
            await SaslLogin.ThrowIfRequiredAsync(this, _options, token).ConfigureAwait(false);
            throw;
        }

        // A SASL listener serves ApiVersions without a login.
        _hasResponded |= request.ApiKey != ApiKey.ApiVersions;
        return frame;
    }

    /// <summary>Sends a request that gets no answer: produce with acks=0.</summary>
    public async Task SendOnlyAsync(IRequest request, CancellationToken token) =>
        await WriteAsync(request, _versions.Choose(request.ApiKey), _options.RequestTimeout, token, hasResponse: false)
            .ConfigureAwait(false);

    /// <summary>For a login, which runs before the connection is shared or while the send lock is held.</summary>
    public async Task<TResponse> SendExclusiveAsync<TResponse>(IRequestFor<TResponse> request, CancellationToken token)
        where TResponse : class, IResponse, new()
    {
        short version = _versions.Choose(request.ApiKey);
        Task<ResponseFrame> response = _pending.Add(Encode(request, version));
        await _socket.SendAsync(_writer).Observed().WaitAsync(token).ConfigureAwait(false);
        return Decode<TResponse>(await response.WaitAsync(token).ConfigureAwait(false), request.ApiKey, version);
    }

    public async ValueTask DisposeAsync()
    {
        Close(new UnreachableException($"the connection to {Address} was closed"));
        await _receiving.ConfigureAwait(false);
        await _following.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>
    /// Logs in again when the credentials file changes. The operator of a rotation then sees that this client has the
    /// new password, and finishing it closes nothing. A refusal closes the connection, as any failed request does.
    /// </summary>
    private async Task FollowLoginAsync(SaslOptions offered)
    {
        using PeriodicTimer timer = new(LoginCheckInterval, _options.Clock);
        while (await timer.WaitForNextTickAsync(_closing.Token).ConfigureAwait(false))
        {
            if (CurrentLogin(_options) is not { } login || login == offered)
                continue;
            (offered, _hasNewLogin) = (login, true);
            await PingAsync(_options.RequestTimeout, _closing.Token).ConfigureAwait(false);
        }
    }

    private async Task NegotiateAsync(HandshakeTimeout timeout)
    {
        ApiVersionsRequest request = VersionTable.Request();
        short version = IdentityCheck.FirstVersion - 1;
        long start = _options.Clock.GetTimestamp();
        ApiVersionsResponse response;
        do
        {
            // An older broker rejects the version and lists no other API until it gets a version that it knows.
            Task<ResponseFrame> answer = await WriteAsync(request, version, _options.ConnectTimeout, timeout.Token)
                .ConfigureAwait(false);
            ResponseFrame frame = await answer.WaitAsync(timeout.Token).ConfigureAwait(false);
            timeout.Restart();
            response = Decode<ApiVersionsResponse>(frame, ApiKey.ApiVersions, version, fallback: 0);
        }
        while (response.ErrorCode == ErrorCode.UnsupportedVersion && --version >= 0);

        _roundTrip = _options.Clock.GetElapsedTime(start);
        _versions.Learn(response, Address);
        WasBelowLevelFloor = LevelFloor.FindLowerLevel(response) is not null;
        TransactionVersion = response.FinalizedFeatures
            .FirstOrDefault(feature => feature.Name == "transaction.version")?.MaxVersionLevel ?? 0;
    }

    private async Task<Task<ResponseFrame>> WriteAsync(
        IRequest request, short version, TimeSpan sendTimeout, CancellationToken token, bool hasResponse = true)
    {
        await _sending.WaitAsync(token).ConfigureAwait(false);
        try
        {
            if (_hasNewLogin || (_reauthenticateAt is { } due && due <= _options.Clock.GetTimestamp()))
            {
                _hasNewLogin = false;
                using HandshakeTimeout timeout = new(_options.RequestTimeout, _options.Clock, token);
                await AuthenticateAsync(CurrentLogin(_options)!, timeout).ConfigureAwait(false);
            }

            int correlationId = Encode(request, version);
            HasProduced |= request.ApiKey == ApiKey.Produce;
            Task<ResponseFrame> answer = hasResponse
                ? _pending.Add(correlationId)
                : Task.FromResult(default(ResponseFrame));

            // Not with the caller's token: half a frame would leave the connection without meaning.
            Task sending = _socket.SendAsync(_writer);
            if (!sending.IsCompleted)
                await CloseIfStalledAsync(sending, request.ApiKey, sendTimeout).ConfigureAwait(false);
            await sending.ConfigureAwait(false);
            Volatile.Write(ref _activeAt, _options.Clock.GetTimestamp());
            return answer;
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException or OperationCanceledException
            or UnreachableException or IOException or RequestException)
        {
            // After a failed re-authentication, the next connection reports the cause as a final error.
            UnreachableException broken =
                e as UnreachableException ?? new($"the connection to {Address} was lost: {e.Message}", e);
            Close(broken);
            token.ThrowIfCancellationRequested();
            if (broken == e)
                throw;
            throw broken;
        }
        finally
        {
            _sending.Release();
        }
    }

    /// <summary>A write that the broker does not read would block this request and all later ones.</summary>
    private async Task CloseIfStalledAsync(Task sending, ApiKey api, TimeSpan limit)
    {
        int sent;
        do
        {
            sent = _socket.PartsSent;
            await sending.WaitAsync(limit, _options.Clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (sending.IsCompleted)
                return;
        }
        while (sent != _socket.PartsSent);

        UnreachableException stalled = new($"{Address} did not read a {api} request within {limit.TotalSeconds:0.#} s");
        Close(stalled);

        // The write uses the caller's buffers until it has ended.
        await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        throw stalled;
    }

    private async Task AuthenticateAsync(SaslOptions login, HandshakeTimeout timeout)
    {
        SaslLogin exchange = new(this, _options with { Sasl = login }, timeout);
        _reauthenticateAt = await exchange.RunAsync().ConfigureAwait(false);
        login.File?.RecordAccepted(login);
    }

    /// <summary>Returns the request's correlation id.</summary>
    private int Encode(IRequest request, short version)
    {
        _writer.Reset();
        int id = _nextCorrelationId++;
        Frame.WriteRequest(_writer, RequestHeader.For(request.ApiKey, version, id, _options.ClientId), request);
        return id;
    }

    private async Task ReceiveAsync()
    {
        byte[] length = new byte[sizeof(int)];
        try
        {
            while (true)
            {
                await _socket.ReadFullAsync(length, _closing.Token).ConfigureAwait(false);
                int size = BinaryPrimitives.ReadInt32BigEndian(length);
                if (size >> 16 == TlsAlertRecord)
                {
                    throw TlsHandshake.Failure(
                        Address, "this listener requires TLS, but the client uses plaintext; enable TLS in the client");
                }

                if (size is < sizeof(int) or > MaxResponseBytes)
                {
                    throw new ProtocolException(
                        $"invalid response size of {size} bytes; check the port and the security protocol");
                }

                byte[]? rented = _poolsResponses ? ArrayPool<byte>.Shared.Rent(size) : null;
                Memory<byte> frame = (rented ?? GC.AllocateUninitializedArray<byte>(size)).AsMemory(0, size);
                await _socket.ReadFullAsync(frame, _closing.Token).ConfigureAwait(false);
                Volatile.Write(ref _activeAt, _options.Clock.GetTimestamp());
                _pending.Complete(BinaryPrimitives.ReadInt32BigEndian(frame.Span), new ResponseFrame(frame, rented));
            }
        }
        catch (Exception e)
        {
            Close(
                e as UnreachableException
                    ?? new UnreachableException($"the connection to {Address} was lost: {e.Message}", e)
            );
        }
    }

    /// <param name="frame">The response.</param>
    /// <param name="key">Of which API.</param>
    /// <param name="version">In which version it should be.</param>
    /// <param name="fallback">The version to read if the first field is UNSUPPORTED_VERSION (ApiVersions,
    /// KIP-511).</param>
    private TResponse Decode<TResponse>(ResponseFrame frame, ApiKey key, short version, short? fallback = null)
        where TResponse : class, IResponse, new()
    {
        try
        {
            ProtocolReader reader = new(frame.Bytes, _names);
            ResponseHeader.Read(ref reader, ApiCatalogue.Of(key), version);
            bool refused =
                fallback is not null
                && BinaryPrimitives.ReadInt16BigEndian(frame.Bytes.Span[sizeof(int)..])
                    == (short)ErrorCode.UnsupportedVersion;
            TResponse response = new();
            response.Read(ref reader, refused ? fallback!.Value : version);
            return response;
        }
        catch (ProtocolException e)
        {
            UnreachableException broken = new($"{Address} sent a malformed {key} response: {e.Message}", e);
            Close(broken);
            throw broken;
        }
    }

    /// <summary>Fails all that wait for an answer.</summary>
    public void Close(UnreachableException cause)
    {
        if (_pending.Close(cause))
        {
            _closing.Cancel();
            _socket.Dispose();
        }
    }
}
