namespace Broker.Chaos.Histories;

/// <summary>The sends and polls of an operation; none where it is about something else.</summary>
internal static class OperationSteps
{
    public static List<Send> Sends(this Operation operation) => Of<Send>(operation);

    public static List<Poll> Polls(this Operation operation) => Of<Poll>(operation);

    private static List<T> Of<T>(Operation operation)
        where T : Step
    {
        List<T> found = [];
        if (operation.Value is Steps steps)
        {
            foreach (Step step in steps.All)
            {
                if (step is T wanted)
                {
                    found.Add(wanted);
                }
            }
        }

        return found;
    }
}
