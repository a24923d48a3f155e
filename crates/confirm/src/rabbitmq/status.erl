%% Evaluated inside each real node once it has started. Writes the node's own view to $ODRADEK_STATUS five times a second; status.rs
%% reads it. Only local processes are queried, so that a partition delays nothing and the nodes exchange no extra messages.

File = os:getenv("ODRADEK_STATUS").

Id = fun(Node) -> lists:last(string:split(atom_to_list(Node), "-", trailing)) end.

%% The line of a Raft member, and the result of Query on its state.
Member = fun(Name, Server, Query) ->
    {ok, {{Applied, Term}, Result}, _} = ra:local_query({Server, node()}, Query, 500),
    %% The role is read last, or a leader that has just stepped down would be reported with its successor's term.
    Role = ets:lookup_element(ra_state, Server, 2),
    {Role, io_lib:format("member ~ts ~s ~b ~b~n", [Name, Role, Term, Applied]), Result}
end.

Leader = fun(Name, Depth) -> io_lib:format("leader ~ts ~b~n", [Name, Depth]) end.

%% A process that does not respond in time keeps its previous lines, and one that is gone has none.
Poll = fun(Key, Lines) ->
    try put(Key, Lines())
    catch
        error:{badmatch, {timeout, _}} -> ok;
        exit:{timeout, _} -> ok;
        _:_ -> put(Key, [])
    end,
    case get(Key) of undefined -> []; Latest -> Latest end
end.

Queue = fun(Q) ->
    {resource, _, queue, Name} = amqqueue:get_name(Q),
    Declared = fun(Nodes) -> io_lib:format("queue ~ts ~s~n", [Name, lists:join(",", lists:map(Id, lists:sort(Nodes)))]) end,
    case amqqueue:get_pid(Q) of
        {Server, _} ->
            #{nodes := Members} = amqqueue:get_type_state(Q),
            [Declared(Members), Poll(Name, fun() ->
                {Role, Line, Depth} = Member(Name, Server, fun rabbit_fifo:query_messages_total/1),
                [Line | [Leader(Name, Depth) || Role =:= leader]]
            end)];
        Pid when node(Pid) =:= node() ->
            [Declared([node()]), Poll(Name, fun() ->
                {ok, [{messages, Depth}]} = gen_server2:call(Pid, {info, [messages]}, 500),
                Leader(Name, Depth)
            end)];
        Pid when is_pid(Pid) -> Declared([node(Pid)]);
        _ -> []
    end
end.

%% RabbitMQ 3.10 has a Mnesia table in place of this module.
Queues = case code:which(rabbit_db_queue) of
    non_existing -> fun() -> ets:tab2list(rabbit_queue) end;
    _ -> fun rabbit_db_queue:get_all/0
end.

Status = fun() ->
    [io_lib:format("process ~s~nnodes ~b~n", [os:getpid(), length(nodes()) + 1]),
     Poll(metadata, fun() -> element(2, Member("/", rabbitmq_metadata, fun erlang:is_map/1)) end),
     lists:map(Queue, Queues())]
end.

spawn(fun Loop() ->
    try
        ok = file:write_file(File ++ ".new", Status(), [raw]),
        ok = file:rename(File ++ ".new", File)
    catch
        %% The tables are gone during a shutdown.
        Class:Reason -> io:format(standard_error, "odradek: no status: ~p~n", [{Class, Reason}])
    end,
    timer:sleep(200),
    Loop()
end).
