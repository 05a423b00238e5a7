using Broker.HttpApi.Errors;
using Broker.HttpApi.Pipeline;
using Broker.Model.Acls;
using Broker.Protocol.Security;
using Broker.Server.Services;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Routing;

namespace Broker.HttpApi.Endpoints;

/// <summary>The users of SCRAM, PLAIN and Basic authentication.</summary>
internal static class UserEndpoints
{
    public static void Map(IEndpointRouteBuilder api)
    {
        RouteGroupBuilder users = api.MapGroup("").WithTags("Users");
        users.MapGet("/users", ListAsync).WithName("listUsers").WithSummary("List users");
        users.MapPut("/users/{user}", SetAsync).Accepts<NewPassword>(JsonBody.MediaType)
            .WithName("setUser").WithSummary("Create a user or change its password");
        users.MapDelete("/users/{user}", DeleteAsync).WithName("deleteUser").WithSummary("Delete a user");
    }

    internal static async Task<Page<UserInfo>> ListAsync(
        ApiCall call, string? search, string? after, int? limit, string? sort, bool? descending)
    {
        var (error, stored) = await call.RunAsync(caller => call.Services.UserService.ListAsync(caller));
        AdminException.ThrowIfFailed(error);
        IEnumerable<UserInfo> users = stored!.Where(user => Paging.Matches(user.Key, search))
            .Select(user => new UserInfo(user.Key, [.. user.Select(each => $"{ScramMechanism.Find(each.Mechanism)}")]));
        return new Sorting<UserInfo>(sort, descending)
            .Text("name", user => user.Name).Text("mechanisms", user => string.Join(' ', user.Mechanisms))
            .PageOf(users, user => user.Name, after, limit);
    }

    internal static async Task<NoContent> SetAsync(ApiCall call, string user)
    {
        call.RequireCluster(AclOperation.Alter);
        string password = (await JsonBody.ReadAsync(call, ApiJson.Default.NewPassword)).Password;
        return password.Length > 0
            ? await call.ChangeAsync(caller => call.Services.UserService.SetPasswordAsync(caller, user, password))
            : throw ProblemException.Invalid("The password is empty.", "Send at least one character.");
    }

    internal static Task<NoContent> DeleteAsync(ApiCall call, string user)
    {
        call.RequireCluster(AclOperation.Alter);
        return call.ChangeAsync(caller => call.Services.UserService.DeleteAsync(caller, user));
    }
}

internal sealed record UserInfo(string Name, IReadOnlyList<string> Mechanisms);

internal sealed record NewPassword(string Password);
