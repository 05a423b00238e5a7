using Broker.Chaos.Clients;
using Broker.Chaos.Clusters;
using Broker.Chaos.Histories;
using Broker.Client;

namespace Broker.Chaos.Workloads.Metadata;

/// <summary>
/// Asks for changes of the metadata, and looks at them. It always uses our own SDK, which sends a change once: others
/// send it again when they hear nothing, and a late one could then undo what was done meanwhile.
/// </summary>
internal sealed class AdminProcess(Stage stage) : IAsyncDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private readonly ClientProcess _process = stage.NewProcess();
    private BrokerClient? _client;

    /// <inheritdoc cref="ClientProcess.DoAsync"/>
    public async Task<OperationType> DoAsync(
        string function, OperationValue wanted, Func<IAdminClient, Task<OperationValue>> act)
    {
        OperationType outcome = await _process.DoAsync(function, wanted, async () =>
        {
            try
            {
                _client ??= await BrokerClient.ConnectAsync(stage.Library.Connection with
                {
                    RequestTimeout = Patience,
                    OperationTimeout = Patience,
                });
                return await act(_client.Admin);
            }
            catch (Exception failure) when (failure is RequestException or UnreachableException)
            {
                // A refusal may be what a broker heard at its second try, after a first one that was done.
                throw new InDoubtException(failure.Message, failure);
            }
        });
        if (outcome != OperationType.Ok)
        {
            await DisposeAsync();
        }

        return outcome;
    }

    public async ValueTask DisposeAsync()
    {
        if (_client is not null)
        {
            await _client.DisposeAsync();
            _client = null;
        }
    }
}
