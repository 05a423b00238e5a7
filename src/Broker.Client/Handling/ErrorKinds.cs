namespace Broker.Client.Handling;

internal static class ErrorKinds
{
    /// <summary>Asks the application whether a retry can succeed. If that throws, the error names both.</summary>
    public static bool IsTemporary(Func<Exception, bool>? shouldRetry, ref Exception error)
    {
        try
        {
            return SerdeUnavailableException.IsCauseOf(error) || (shouldRetry?.Invoke(error) ?? true);
        }
        catch (Exception e)
        {
            error = new AggregateException("ShouldRetry threw an exception", error, e);
            return true;
        }
    }
}
