using Broker.Client;
using Broker.Protocol;

namespace Broker.Workflows;

/// <summary>Collects the revocations of one command that are stored, but that some broker may not enforce.</summary>
internal sealed class Revocation
{
    public const int UnconfirmedExitCode = 3;

    /// <summary>The broker's message, which names those brokers; null if there are none.</summary>
    public string? Unconfirmed { get; set; }

    /// <summary>Awaits a change of users or ACLs. Returns false if it is unconfirmed.</summary>
    public async Task<bool> AwaitAsync(Task change)
    {
        try
        {
            await change;
            return true;
        }
        catch (RequestException e) when (e.Code == ErrorCode.BrokerNotAvailable)
        {
            Unconfirmed = e.Detail ?? e.Message;
            return false;
        }
    }
}
