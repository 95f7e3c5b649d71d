#!/usr/bin/python3
"""Shows that MariaDB Galera acknowledges a transaction that it has rolled back.

Takes the ports of two local nodes, and reads the password of root from its standard input.
"""
import struct
import sys
import threading

import pymysql

COM_STMT_PREPARE = 0x16
TRIES = 200
APPEND = "INSERT INTO lists VALUES (%s, %s) ON DUPLICATE KEY UPDATE v = CONCAT(v, VALUES(v))"
QUERY = "SELECT v FROM lists WHERE k = -1"


def connect(port, password):
    return pymysql.connect(
        host="127.0.0.1", port=int(port), user="root", password=password, database="test", autocommit=True).cursor()


def prepare(cursor):
    """Prepares the query on the server. PyMySQL has no public method for that."""
    cursor.connection._execute_command(COM_STMT_PREPARE, QUERY)
    _, _, columns = struct.unpack("<BIH", cursor.connection._read_packet().read(7))
    for _ in range(columns + 1):
        cursor.connection._read_packet()


def query(cursor):
    cursor.execute(QUERY)


def loses_commit(victim, rival, keep_busy):
    rival.execute("DELETE FROM lists")
    victim.execute("START TRANSACTION")
    victim.execute(APPEND, (1, "victim"))
    conflict = threading.Thread(target=rival.execute, args=(APPEND, (1, "rival")))
    conflict.start()
    try:
        while conflict.is_alive():
            keep_busy(victim)
        victim.execute("COMMIT")
    except pymysql.Error:
        victim.execute("ROLLBACK")
        return False
    finally:
        conflict.join()
    victim.execute("SELECT v FROM lists WHERE k = 1")
    return "victim" not in victim.fetchone()[0]


def main(first_port, second_port):
    password = sys.stdin.readline().strip()
    victim, rival = connect(first_port, password), connect(second_port, password)
    rival.execute("CREATE TABLE IF NOT EXISTS lists (k INT PRIMARY KEY, v TEXT)")
    for keep_busy in (prepare, query):
        lost = sum(loses_commit(victim, rival, keep_busy) for _ in range(TRIES))
        print(f"{keep_busy.__name__}: {lost} of {TRIES} transactions were acknowledged and lost")


main(*sys.argv[1:])
