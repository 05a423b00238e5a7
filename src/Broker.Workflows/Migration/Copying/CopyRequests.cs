using System.Text.Json;
using Broker.Client;
using Broker.Client.Administration;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Copying;
using Broker.Protocol.Messages;

namespace Broker.Workflows.Migration.Copying;

/// <summary>Reads and changes the state of the copies in the target. Thread-safe.</summary>
internal sealed class CopyRequests(BrokerClient target, CancellationToken token)
{
    private const int Attempts = 4;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);

    public TimeProvider Clock => target.Options.Clock;

    /// <summary>Whether the same request may succeed later.</summary>
    public static bool IsTransient(Exception failure) => BrokerError.Of(failure) is { IsRetriable: true };

    public async Task<Dictionary<string, CopyState>> ListAsync() =>
        (await RunAsync(CopyOperations.List, new())).Copies.ToDictionary(each => each.Topic);

    /// <summary>Returns the refusals, by topic.</summary>
    public async Task<Dictionary<string, string>> ChangeAsync(CopyAction action, IEnumerable<CopyState> copies)
    {
        List<KeyValuePair<string, string>> refusals = [];
        foreach (CopyState[] chunk in copies.Chunk(ChangeCopiesRequest.MaxCopies))
            refusals.AddRange((await RunAsync(CopyOperations.Change, new(action, chunk))).Refusals);
        return new(refusals);
    }

    private async Task<TResponse> RunAsync<TRequest, TResponse>(
        AdminOperation<TRequest, TResponse> operation, TRequest body)
        where TRequest : class
        where TResponse : class
    {
        AdminRequest request = new()
        {
            Operation = operation.Name,
            TimeoutMs = 10_000,
            Body = JsonSerializer.SerializeToUtf8Bytes(body, operation.Request),
        };
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                AdminResponse response = await target.SendToControllerAsync(request, token);
                return response.ErrorCode == ErrorCode.None
                    ? JsonSerializer.Deserialize(response.Body.Span, operation.Response)!
                    : throw new RequestException(response.ErrorCode, "the target refused", response.ErrorMessage);
            }
            catch (RequestException e) when (e.Code == ErrorCode.UnsupportedVersion)
            {
                throw new RequestException(
                    e.Code, "the target cannot keep offsets",
                    "it must be this broker, release 1.4.0 or later, after 'broker cluster finalize'", e);
            }
            catch (Exception e) when (attempt < Attempts && IsTransient(e))
            {
                await Task.Delay(RetryDelay, Clock, token);
            }
        }
    }
}
