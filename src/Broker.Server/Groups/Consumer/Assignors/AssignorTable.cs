namespace Broker.Server.Groups.Consumer.Assignors;

/// <summary>The built-in server-side assignors.</summary>
internal static class AssignorTable
{
    private static readonly IAssignor[] All = [new UniformAssignor(), new RangeAssignor()];

    public static IAssignor? Find(string name) => Array.Find(All, each => each.Name == name);
}
