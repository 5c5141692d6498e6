using LogBroker.Protocol;

namespace LogBroker.WebConsole;

/// <summary>Tells the page which of its buttons the user may use.</summary>
internal static class PermissionsApi
{
    private const int RequestBytesMax = 1024 * 1024;

    /// <summary>Returns for each permission whether the user has it. That does not depend on whether the resource exists.</summary>
    public static async Task<object> CheckAsync(ApiCall call)
    {
        Need[] needs = await call.Exchange.ReadAsync<Need[]>(RequestBytesMax);
        IUserAccess access = call.Session.User.Access;
        return Array.ConvertAll(needs, need => need is null
            ? throw new ArgumentException("a permission is null")
            : access.May(need.Operation, need.Resource, need.Name));
    }

    private sealed record Need(AccessOperation Operation, AccessResource Resource, string? Name);
}
