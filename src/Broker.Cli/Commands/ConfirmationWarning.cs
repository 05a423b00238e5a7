using Broker.Client;

namespace Broker.Cli.Commands;

/// <summary>Names the brokers that have not confirmed a change of rules. It never fails the command.</summary>
internal static class ConfirmationWarning
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    public static async Task PrintAsync(BrokerClient client, CancellationToken token)
    {
        if (await FindAsync(client, token) is { } warning)
            await Console.Error.WriteLineAsync($"broker: warning: {warning}");
    }

    private static async Task<string?> FindAsync(BrokerClient client, CancellationToken token)
    {
        try
        {
            return (await client.Configs.ListUnconfirmedBrokersAsync(token).WaitAsync(Timeout, token)).Warning;
        }
        catch (RequestException e) when (e.IsFeatureMissing)
        {
            return null;
        }
        catch (Exception e) when (e is RequestException or UnreachableException or IOException or TimeoutException)
        {
            return $"could not check whether every broker has the change; see 'broker cluster health'. {e.Message}";
        }
    }
}
